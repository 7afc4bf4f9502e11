"""How stored files are read, versioned, written and locked. docs/formats.md lists them."""
