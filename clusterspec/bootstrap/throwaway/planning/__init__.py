"""Decides what a throwaway cluster deploys, from the repository alone."""
