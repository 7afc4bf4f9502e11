"""The minimal lab: one node, the VPS and the simulated internet, from prebuilt packages only."""
