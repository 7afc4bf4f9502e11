"""What a person sees of a long command: its stage, what it waits for, and the time left."""
