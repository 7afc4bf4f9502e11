"""Backward compatibility: remediation messages that `steps.nodes.talos` used to export as constants.

The current messages are part of the rule definitions for Talos findings.
"""

# For a node whose Talos API (port 50000) is unreachable.
CONSOLE = "Look at the machine's console, and at the way to its port 50000."
# For a node that runs a different Talos image than the inventory declares.
IMAGE = (
    "Upgrade the node to the planned image (`talosctl upgrade --image`), or correct [talos] in the inventory."
)
