"""The `monitoring` variant: prometheus-operator and Jaeger."""
