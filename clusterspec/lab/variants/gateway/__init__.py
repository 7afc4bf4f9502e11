"""The `gateway` variant: a Gateway API platform that shares no naming or layout with the default lab."""
