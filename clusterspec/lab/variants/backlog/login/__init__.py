"""An SSO proxy in front of applications that have no authentication of their own."""
