"""Records what scenarios observe, traces their failures, and writes the run record without secrets."""
