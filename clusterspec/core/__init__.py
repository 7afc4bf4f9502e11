"""The foundation of every other package: findings, Kubernetes objects, redaction, stored files, text and paths.

Nothing here contacts a cluster.
"""
