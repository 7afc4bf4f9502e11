"""Reads the objects of Kubernetes and of its common controllers: one reader for each thing."""
