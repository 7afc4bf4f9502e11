"""Certificates, their issuers, and TLS."""
