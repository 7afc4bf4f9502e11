"""Risks: conditions that cause no failure today but would cause one later."""
