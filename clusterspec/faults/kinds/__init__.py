"""The kinds of faults; the parameters of each are its fields."""
