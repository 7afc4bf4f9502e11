"""Checks the status of arbitrary resources, and whether their controllers reconcile them."""
