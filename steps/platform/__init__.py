"""Steps that check the platform's own services, their backups and their recovery."""
