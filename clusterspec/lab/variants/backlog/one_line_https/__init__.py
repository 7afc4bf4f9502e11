"""Enable HTTPS for an application with one line of configuration."""
