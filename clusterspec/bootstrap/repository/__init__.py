"""Static checks of a GitOps repository (``clusterspec decisions``). No cluster is needed.

``reading/`` parses files into typed values with file and line, ``rules/`` has one module per rule, and ``audit.py``
runs the rules. Nothing here modifies the repository or fetches anything.
"""
