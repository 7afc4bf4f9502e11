"""Root cause analysis for failed scenarios: platform snapshots, known issues, and rules for failed requests."""
