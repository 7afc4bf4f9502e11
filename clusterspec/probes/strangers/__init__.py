"""What a visitor without an account, or any pod, may do."""
