"""Checks for Services, load balancer addresses, DNS and NetworkPolicies."""
