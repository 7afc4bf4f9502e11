"""Volume state that is visible only on the nodes, not in the Kubernetes API."""
