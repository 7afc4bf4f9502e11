"""Simulators of misbehaving components that cannot be installed in the lab."""
