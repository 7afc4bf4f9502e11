"""The cluster under test: its inventory, the providers that attach to it, and what scenarios create in it."""
