"""Secret management: Vault, External Secrets, Sealed Secrets and rotation."""
