"""The lab: a small, disposable copy of the whole Kubernetes platform that runs on one machine for testing."""
