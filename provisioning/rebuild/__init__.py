"""Implements `clusterspec rebuild`, which destroys a user's cluster and builds it again.

A rebuild by layers destroys the cluster's Terraform root modules (layers) with validated plans. A two-command
rebuild runs the user's own destroy command instead. Both then run the user's bootstrap command, which the inventory
calls the procedure.
"""
