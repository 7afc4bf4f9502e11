"""Measures the recorder on real applications."""
