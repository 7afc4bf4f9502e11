"""Probes that drive a real browser whose connections originate at a vantage point."""
