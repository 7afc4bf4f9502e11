"""The clusterspec OCI image, for nightly runs inside Kubernetes."""
