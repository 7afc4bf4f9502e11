"""Builds and caches the lab's artifacts, whose versions are pinned in pins.toml.

An artifact is a program, Helm chart or other set of files that is downloaded or built once and then cached.
"""
