"""The advice that the steps about Talos had as constants. Their rules have it now."""

CONSOLE = "Look at the machine's console, and at the way to its port 50000."
IMAGE = (
    "Upgrade the node to the planned image (`talosctl upgrade --image`), or correct [talos] in the inventory."
)
