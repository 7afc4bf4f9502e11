"""The `owner` variant: irregularities of a long-lived real cluster that the default lab does not have."""
