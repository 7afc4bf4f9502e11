"""Workloads: their rollouts, restarts, images and dependencies."""
