"""What works today and would fail later."""
