"""Admission: quotas, Pod Security, policies and webhooks."""
