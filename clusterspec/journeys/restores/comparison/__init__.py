"""Compares restored data (the copy) with production data (the original), which is never modified.

The original keeps changing after a backup, so a difference only counts as data loss if there is evidence that it
predates the backup. `trees` evaluates this for files and `tables` for rows.
"""
