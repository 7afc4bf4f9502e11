"""Run tailscaled on the control-plane nodes, which advertise a subnet route, and on the VPS, which accepts it."""

import json

import yaml

from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.variants.tailnet import control
from clusterspec.probes.tailnet.client import NO_DAEMON, Client
from clusterspec.probes.waiting import eventually
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory.tailnet import HEADSCALE_CA_CREDENTIAL

PROGRAM, INTERFACE, PORT = "tailscaled", "tailscale0", 41641
STATE = "/var/lib/tailscale/tailscaled.state"
_CA_FILE, _AUTH_KEY_FILE = "/etc/tailscale/ca.crt", "/run/tailscale.key"


def client(lab: Lab, host: str) -> Client:
    """Return the client of a machine."""
    return Client(control.machine_vantage(lab, host), control.settings(lab).client)


def start(lab: Lab) -> None:
    """Start the daemons, and join the machines that Headscale does not know."""
    hosts = [host.name for host in lab.controlplanes]
    # Headscale assigns addresses sequentially, so the VPS must join at the position of its inventory address.
    hosts.insert(int(lab.inventory.lab.vps_tailnet) - int(control.ADDRESSES[1]), control.HOST)
    roots = {_CA_FILE: control.credential_paths(lab.state)[HEADSCALE_CA_CREDENTIAL].read_text()}
    # Without /var/run, the daemon would put its socket into its working folder, where no client looks.
    serve = f"mkdir -p /var/run && exec {PROGRAM} --state={STATE} --tun={INTERFACE} --port={PORT}"
    for host in hosts:
        lab.serve(host, PROGRAM, "/bin/sh", "-c", serve, files=roots, SSL_CERT_FILE=_CA_FILE)
    registered = {node["name"] for node in json.loads(control.run_headscale(lab, "nodes", "list")) or ()}
    for host in hosts:
        if host not in registered:
            join(lab, host)


def read_advertised_routes() -> list[str]:
    """Return the subnet routes that the platform's repository configures. Scenarios expect the inventory's."""
    return yaml.safe_load((REPOSITORY / "tailscale.yaml").read_text(encoding="utf-8"))["advertiseRoutes"]


def join(lab: Lab, host: str) -> None:
    """Join a machine to the tailnet with a new single-use key, which is passed in a file. Raises OSError."""
    tailscale, is_router = client(lab, host), host != control.HOST
    eventually(
        tailscale.status,
        lambda status: status.state != NO_DAEMON,
        expected=f"{PROGRAM} of {host} answers",
        timeouts=control.STARTUP_TIMEOUTS,
    )
    (user,) = json.loads(control.run_headscale(lab, "users", "list"))
    tags = (f"--tags={control.TAG}",) if is_router else ()
    auth_key = json.loads(control.run_headscale(lab, "preauthkeys", "create", f"--user={user['id']}", *tags))
    flags = (
        *("--reset", "--force-reauth", "--timeout=60s", f"--auth-key=file:{_AUTH_KEY_FILE}"),
        *(f"--login-server={control.settings(lab).control}", "--accept-dns=false"),
        f"--advertise-routes={','.join(read_advertised_routes())}" if is_router else "--accept-routes",
    )
    file = lab.write(host, _AUTH_KEY_FILE, auth_key["key"], mode=0o600)
    try:
        process = tailscale.vantage.run([*tailscale.command, "up", *flags], timeout=70)
    finally:
        file.unlink()
    if process.returncode:
        raise OSError(f"{host} cannot join the tailnet: {process}")


UNIT: Unit[Lab] = Unit(
    name="tailscaled",
    layer=Layer.INFRASTRUCTURE,
    needs=("headscale",),
    start=start,
    gate=Gate(
        observe=lambda lab: control.create_tailnet_probe(lab).whole(),
        expected="every machine is in the tailnet, and the VPS has the subnet route",
        timeouts="tailnet",
    ),
)
