"""The scenarios that judge a snapshot, and what each reports of it."""
