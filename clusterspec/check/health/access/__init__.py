"""RBAC checks: excessive permissions and denied requests."""
