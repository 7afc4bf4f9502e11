"""Prevents user-supplied commands from acting on the wrong cluster.

`clusterspec rebuild` and `clusterspec verify` run commands such as Terraform or Helm. This package restricts
their kubeconfig to the cluster that the user confirmed.
"""
