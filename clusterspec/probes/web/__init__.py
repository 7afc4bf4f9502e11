"""HTTP, and the Ingresses that serve it."""
