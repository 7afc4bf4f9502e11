"""The work of commands that combine several packages, such as `check`, `verify` and `record`."""
