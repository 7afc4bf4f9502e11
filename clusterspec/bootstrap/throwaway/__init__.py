"""The target of ``--target=throwaway``: a new cluster that deploys a rewritten copy of the user's repository."""
