"""Repository checks, which read the files of the user's repository and need no cluster."""
