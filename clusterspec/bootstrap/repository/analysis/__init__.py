"""Reads facts from a rendered repository, for the rules and for the plan of a throwaway cluster."""
