"""``clusterspec run --watch``: reruns the user's scenarios in one process whenever they are saved."""
