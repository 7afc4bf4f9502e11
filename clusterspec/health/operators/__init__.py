"""What objects of any kind say of themselves, and what their controllers leave undone."""
