"""Create Syncthing's API key, and install a second Syncthing on the VPS to act as the user's laptop."""

from clusterspec.lab.units import credentials, outputs
from clusterspec.lab.variants.backlog import launchers
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def make_key(lab: Lab) -> None:
    """Create the Secret, unless it exists."""
    credentials.ensure_secret(lab, "syncthing-api", "key", "syncthing")
    outputs.publish(lab, "syncthing_key", {})


UNITS: tuple[Unit[Lab], ...] = (
    Unit(name="syncthing_key", layer=Layer.CONFIGURATION, needs=("flux",), start=make_key),
    Unit(
        name="syncthing_laptop",
        layer=Layer.CONFIGURATION,
        needs=("flux",),
        start=lambda lab: launchers.install(lab, "syncthing", "syncthing"),
    ),
)
