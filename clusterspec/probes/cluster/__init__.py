"""The Kubernetes API, its objects, etcd and storage."""
