"""What the next start of a pod and the next renewal of a certificate need."""
