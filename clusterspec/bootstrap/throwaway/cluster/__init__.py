"""Creates and isolates the cluster, and provides what a real one gets from its environment."""
