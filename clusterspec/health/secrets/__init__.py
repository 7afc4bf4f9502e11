"""The values of Secrets, and their stores."""
