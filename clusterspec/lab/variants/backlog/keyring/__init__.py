"""Keep the sealing key pair in GNOME Keyring, and read it through libsecret."""
