"""Follows a commit through Flux and Argo CD: what it affects, and whether it has been applied."""
