"""Repository rules. Each module defines one ``DECISION``; helper modules start with an underscore."""
