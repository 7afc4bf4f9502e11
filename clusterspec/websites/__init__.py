"""Asks the hosts that a cluster publishes, as a visitor without an account, and traces what fails."""
