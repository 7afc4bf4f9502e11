"""The personal website, at the parent domain."""
