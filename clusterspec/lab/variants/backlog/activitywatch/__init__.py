"""Adds the server of the time tracker ActivityWatch to the lab."""
