"""Follows a failure from what the scenario asked for: hop by hop through the network, then from object to object."""
