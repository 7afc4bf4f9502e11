"""Readers that parse repository files into typed values with file and line. They evaluate no rules."""
