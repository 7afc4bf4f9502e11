"""Makes a change, and waits until the cluster has settled."""
