"""Settings that live inside products and not in Git, without their secrets."""
