"""The lab: a small, disposable copy of the whole Kubernetes platform that runs on one machine for testing.

Its machines are simulated with Linux namespaces. The one with the role "parent" holds the Git server and the backup
store. `target.graph` defines the layers and units of its bootstrap.
"""
