"""Services, their addresses and their names."""
