"""Shows the progress and the failures of a run in the terminal."""
