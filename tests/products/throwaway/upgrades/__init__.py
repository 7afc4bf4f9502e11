"""Pull requests that upgrade real programs, for `--upgrade-from`."""
