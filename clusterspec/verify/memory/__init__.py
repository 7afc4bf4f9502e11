"""Chooses the baseline, and carries open problems and untested changes to the next verification."""
