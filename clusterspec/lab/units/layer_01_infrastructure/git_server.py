"""The Git server outside the cluster, which holds the platform's repository, in place of GitHub.

The operator may push; Flux' deploy key may only fetch this one repository.
"""

from pathlib import Path
from urllib.parse import urlsplit

import yaml

from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

HOST, BRANCH = "parent", "main"
SYNC_MANIFEST = REPOSITORY / "k8s/flux-system/gotk-sync.yaml"
"""The manifest with Flux's GitRepository and root Kustomization."""


def url() -> str:
    """Return the repository URL from Flux's GitRepository."""
    source, _ = yaml.safe_load_all(SYNC_MANIFEST.read_text())
    return str(source["spec"]["url"])


def get_hostname() -> str:
    """Return the server's host name."""
    return urlsplit(url()).hostname or ""


def known_host(lab: Lab) -> str:
    """Return the server's known_hosts entry, for both its hostname and its address."""
    kind, key, _ = (lab.persistent / "git_host.pub").read_text().split()
    return f"{get_hostname()},{lab.inventory.lab.parent} {kind} {key}\n"


def start(lab: Lab) -> None:
    """Start the ssh server."""
    path = urlsplit(url()).path
    fetch_only_options = f"restrict,command=\"git-upload-pack '{path}'\""
    keys = {key: (lab.persistent / f"{key}.pub").read_text() for key in ("operator", "deploy")}
    lab.serve(
        HOST,
        "git-sshd",
        "/bin/sh",
        "/etc/git/serve.sh",
        files={
            "/etc/git/serve.sh": lab.render("public/git_server.sh", path=path),
            "/etc/git/sshd_config": lab.render("public/git_sshd_config"),
            "/etc/git/authorized_keys": f"{keys['operator']}{fetch_only_options} {keys['deploy']}",
            "/etc/git/host.key": (lab.persistent / "git_host").read_text(),
        },
    )


def repository(lab: Lab) -> Path:
    """Return the folder of the bare repository."""
    return lab.git_storage / Path(urlsplit(url()).path).name


def read_head_commit(lab: Lab) -> str:
    """Return the branch's current commit on the server. Raises CannotObserve if nothing has been pushed."""
    file = repository(lab) / "refs/heads" / BRANCH
    try:
        return file.read_text().strip()
    except FileNotFoundError as error:
        raise CannotObserve(f"the branch {BRANCH}", HOST, "nothing has been pushed") from error


def is_reachable(lab: Lab) -> bool:
    """Return whether a node can connect to the Git server by hostname."""
    try:
        lab.vantage(lab.nodes[-1].name).dial(get_hostname(), 22, timeout=2).close()
    except OSError:
        return False
    return True


UNIT: Unit[Lab] = Unit(
    name="git_server",
    layer=Layer.INFRASTRUCTURE,
    needs=("public_resolver",),
    on=HOST,
    start=start,
    gate=Gate(observe=is_reachable, until=bool, expected="a node reaches the Git server", timeouts="machine"),
)
