"""Typed accessors for Kubernetes objects and the resources of common controllers."""
