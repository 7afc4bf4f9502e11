"""Settings that live inside products and not in Git, without their secrets.

Drift detection compares the current settings with the accepted settings, which the operator recorded with
`clusterspec drift --accept`.
"""
