"""Capacity checks for resources that are nearly exhausted."""
