"""One login in front of applications that have none."""
