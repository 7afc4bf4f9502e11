"""A workstation whose user is not root and has a container engine, for the tests of the lab in a container."""
