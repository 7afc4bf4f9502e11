"""Probes of the access that anonymous users and arbitrary pods have."""
