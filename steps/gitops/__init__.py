"""Steps that check Flux: reconciliation, object ownership and error reporting."""
