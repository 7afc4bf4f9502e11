"""Checks for Secret values and secret stores."""
