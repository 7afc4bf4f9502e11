"""A database whose password can be changed in Vault."""
