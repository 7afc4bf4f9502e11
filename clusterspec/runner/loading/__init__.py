"""Registers the modules of the plugin, and imports fixtures and steps only when a run uses them."""
