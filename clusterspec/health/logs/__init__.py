"""What programs say in their logs."""
