"""Write the `workstation` script, which runs a command with the network access of the owner's workstation."""

from clusterspec.lab import network
from clusterspec.lab.artifacts import tools
from clusterspec.lab.units.layer_01_infrastructure import acme
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Write the script, and the list of resolvers that it uses."""
    resolvers, script = lab.state / "resolv.conf", lab.state / "workstation"
    resolvers.write_text(f"nameserver {lab.inventory.lab.resolver}\n")
    script.write_text(
        lab.render(
            "workstation.sh",
            namespace=network.NETNS / network.netns_name(lab.name, "workstation"),
            resolvers=resolvers,
            tools=tools.folder(),
            roots=acme.root_ca_file(lab, lab.acme.environment),
        )
    )
    script.chmod(0o755)


UNIT: Unit[Lab] = Unit(name="workstation", layer=Layer.INFRASTRUCTURE, needs=("acme",), start=start)
