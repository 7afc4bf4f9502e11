"""Checks that enforce the platform's architecture decisions."""
