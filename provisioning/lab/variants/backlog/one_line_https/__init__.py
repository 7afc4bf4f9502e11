"""One line gives an application HTTPS."""
