"""Compare a checkout with an earlier commit to find new violations and destructive changes."""
