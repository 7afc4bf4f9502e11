"""Remove the volumes that would stay on the hypervisor when the cluster is destroyed."""
