"""The SFTP server outside the cluster that holds the restic repositories, in place of the owner's NAS.

Each cluster has its own folder, so that the first backup of a new, empty cluster never supersedes the old cluster's
latest backup.
"""

import hashlib
import shutil

from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOST, NAME, PORT, USER = "parent", "backups.example", 2222, "restic"
DISK = "/var/lib/disks"
"""The mount point of `Lab.backup_storage` on the server."""
_KEPT_CLUSTERS = 3


def folder(lab: Lab) -> str:
    """Return the name of this cluster's folder, derived from the cluster's CA certificate."""
    return f"cluster-{hashlib.sha256((lab.pki / 'shared/ca.crt').read_bytes()).hexdigest()[:12]}"


def url(lab: Lab) -> str:
    """Return the restic URL of this cluster's folder."""
    return f"sftp://{USER}@{NAME}:{PORT}//{folder(lab)}"


def known_host(lab: Lab) -> str:
    """Return the server's known_hosts entry."""
    kind, key, _ = (lab.persistent / "backup_host.pub").read_text().split()
    return f"[{NAME}]:{PORT} {kind} {key}"


def start(lab: Lab) -> None:
    """Create this cluster's folder, remove those of the oldest clusters, and start the server."""
    cluster_folder = lab.backup_storage / folder(lab)
    cluster_folder.mkdir(parents=True, exist_ok=True)
    older_folders = sorted(
        {*lab.backup_storage.iterdir()} - {cluster_folder}, key=lambda path: -path.stat().st_mtime
    )
    for path in older_folders[_KEPT_CLUSTERS - 1 :]:
        shutil.rmtree(path)
    values = {"disk": DISK, "port": PORT, "user": USER}
    lab.serve(
        HOST,
        "backup-sshd",
        "/bin/sh",
        "/etc/backups/serve.sh",
        files={
            "/etc/backups/serve.sh": lab.render("public/backup_store.sh", **values),
            "/etc/backups/sshd_config": lab.render("public/backup_sshd_config", **values),
            "/etc/backups/authorized_keys": (lab.persistent / "backup.pub").read_text(),
            "/etc/backups/host.key": (lab.persistent / "backup_host").read_text(),
        },
    )


def is_reachable(lab: Lab) -> bool:
    """Return whether a node can connect to the SFTP server by hostname."""
    try:
        lab.vantage(lab.nodes[-1].name).dial(NAME, PORT, timeout=2).close()
    except OSError:
        return False
    return True


UNIT: Unit[Lab] = Unit(
    name="backup_store",
    layer=Layer.INFRASTRUCTURE,
    needs=("pki", "public_resolver"),
    on=HOST,
    start=start,
    gate=Gate(
        observe=is_reachable, until=bool, expected="a node reaches the backup store", timeouts="machine"
    ),
)
