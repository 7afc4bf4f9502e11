"""Downloads pinned programs from conda-forge, and keeps them in a cache that the lab shares."""
