"""Renders the files that programs read: JSON, JUnit and SARIF."""
