"""SSH servers on the VPS and the internet host, so that a test run in a pod can probe from those hosts."""

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOSTS = ("vps", "internet")


def start(lab: Lab) -> None:
    """Start the ssh servers, which accept only the operator's key. Both have the same host key."""
    for host in HOSTS:
        for name in ("vps_host", "vps_host.pub"):
            text = (lab.persistent / name).read_text()
            lab.write(host, f"/etc/ssh/{name}", text, mode=0o600)
        key = (lab.persistent / "operator.pub").read_text()
        lab.write(host, "/root/.ssh/authorized_keys", key, mode=0o600)
        lab.write(host, "/etc/ssh/sshd_config", lab.render("sshd_config"))
        (lab.root(host) / "root/.ssh").chmod(0o700)
        # sshd needs an empty folder that only root can write; it is created here because a boot empties /run.
        lab.declare(host, "sshd", "/bin/sh", "-c", "mkdir -p -m 755 /run/sshd && exec /usr/sbin/sshd -D -e")


def unreachable_hosts(lab: Lab) -> list[str]:
    """Return the hosts whose ssh server does not accept connections from the internet."""
    return [host for host in HOSTS if not _is_listening(lab, host)]


def _is_listening(lab: Lab, host: str) -> bool:
    try:
        lab.vantage("internet").dial(lab.topology.host(host).address, 22, timeout=2).close()
    except OSError:
        return False
    return True


UNIT: Unit[Lab] = Unit(
    name="sshd",
    layer=Layer.INFRASTRUCTURE,
    needs=("machines",),
    start=start,
    gate=Gate(observe=unreachable_hosts, expected="every ssh server accepts connections", timeouts="machine"),
)
