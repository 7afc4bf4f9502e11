"""Does it come up from nothing? Builds the user's cluster from its repository.

`repository` checks the files, `throwaway` deploys them to a new cluster, and `rebuild` recreates the real one.
"""
