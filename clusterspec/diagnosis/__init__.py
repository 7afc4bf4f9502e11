"""Known causes of failures, and the facts that identify them."""
