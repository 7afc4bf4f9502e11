"""The machines of a cluster, from inside."""
