"""Formats the results of commands, and generates the references of the manual."""
