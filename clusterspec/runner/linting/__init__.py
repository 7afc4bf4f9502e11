"""Checks features before they run. It finds steps that are undefined, unsafe or unable to fail."""
