"""The first stage (layer 00) of the lab's bootstrap, which creates the keys that survive a rebuild."""
