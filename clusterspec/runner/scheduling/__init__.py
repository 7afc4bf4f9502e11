"""Orders scenarios, and distributes them among parallel workers."""
