"""Scheduled, unattended runs that always report their outcome."""
