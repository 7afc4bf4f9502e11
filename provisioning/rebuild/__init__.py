"""Destroys and rebuilds a user's cluster, with Terraform layers and a bootstrap procedure or with two commands."""
