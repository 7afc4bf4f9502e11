"""The `backlog` lab variant. Each subfolder adds one planned feature from the platform's roadmap to the lab."""
