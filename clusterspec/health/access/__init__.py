"""What RBAC grants and refuses."""
