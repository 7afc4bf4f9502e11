"""The executable specification of a self-hosted Kubernetes platform."""
