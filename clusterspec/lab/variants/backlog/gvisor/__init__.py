"""gVisor as a second container runtime of the workers."""
