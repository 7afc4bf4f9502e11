"""A backup of Google Drive."""
