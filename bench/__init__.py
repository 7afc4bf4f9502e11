"""Benchmarks of clusterspec's accuracy and speed, and of lab builds. README.md describes them."""
