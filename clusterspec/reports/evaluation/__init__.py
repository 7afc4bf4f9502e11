"""Derives the verdict, the root causes and the changes of a run from its record."""
