"""The decisions as rules: one file each, with a constant ``DECISION``. A helper's name begins with an underscore."""
