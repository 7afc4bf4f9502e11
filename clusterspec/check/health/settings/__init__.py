"""User settings for health checks: expectations, accepted findings and disabled rules."""
