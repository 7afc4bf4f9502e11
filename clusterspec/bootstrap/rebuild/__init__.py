"""Implements `clusterspec rebuild`, which destroys a user's cluster and builds it again.

A rebuild by layers uses validated plans to destroy the ephemeral layers (Terraform root modules), and must not
change the persistent ones. A two-command rebuild runs the user's own destroy command instead. Both then run the
user's bootstrap command, which the inventory calls the procedure.
"""
