"""``--upgrade-from``: verify the working tree as the next commit of an earlier revision, on a throwaway cluster."""
