"""Checks the hostnames of a cluster's Ingresses and routes as an anonymous client, and diagnoses failures."""
