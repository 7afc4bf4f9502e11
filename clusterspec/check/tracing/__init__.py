"""Finds the root cause of a failed scenario by following its request through the network and the cluster."""
