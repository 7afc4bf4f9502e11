"""Deploys applications of public repositories on kind, with a simulated internet and stand-in images."""
