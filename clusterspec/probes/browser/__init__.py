"""Tests websites and logins with a real browser, whose traffic is proxied through a chosen machine."""
