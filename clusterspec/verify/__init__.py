"""Implements ``clusterspec verify``: wait for a change to finish rolling out, then report only new problems."""
