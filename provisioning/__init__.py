"""Build the cluster that an inventory file describes, or connect to it if it already exists."""
