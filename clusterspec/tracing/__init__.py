"""Trace a failed scenario to its cause: hop by hop through the network, then through cluster objects."""
