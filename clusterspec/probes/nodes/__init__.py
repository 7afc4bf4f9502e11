"""Probes of the operating system on a cluster's nodes."""
