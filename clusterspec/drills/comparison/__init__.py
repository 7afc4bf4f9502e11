"""Compares a copy with its original, which is only read.

The original has gone on since the backup. So a difference is a loss only with evidence that it is older than the
backup: `trees` weighs that for files, and `tables` for rows. What cannot be decided is said, in a `Comparison`.
"""
