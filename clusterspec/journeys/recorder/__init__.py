"""``clusterspec record``: turns what a user does in the browser, or the controls of a page, into library steps."""
