"""Rules that check a GitOps repository. Each module defines one rule, in a constant named ``DECISION``."""
