"""Formats results for the terminal and for notifications."""
