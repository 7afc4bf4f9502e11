"""What is nearly full."""
