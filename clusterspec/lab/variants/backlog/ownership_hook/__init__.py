"""A pre-commit hook that rejects a commit if a Kubernetes object would have two owners."""
