"""What the nodes know of volumes, and no object shows."""
