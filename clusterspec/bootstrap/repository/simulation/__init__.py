"""Simulate a bootstrap from an empty cluster. All rules about ordering share this model.

``flux`` and ``argo`` build the graph of ``steps``, ``deadlocks`` finds its cycles, and ``edits`` breaks them.
"""
