"""An S3 server on a machine beside the cluster. It checks the signature of every request."""

from http import HTTPStatus

from clusterspec.lab.units import credentials
from clusterspec.lab.variants.postgres import layout
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.secret import Secret
lazy from clusterspec.lab.lab import Lab

PROGRAM, BUCKET = "rclone", "backups"
NAMESPACE, SECRET = "shop", "object-store"
"""The Secret with the keys `id` and `key`, in the database's namespace."""
_ADDRESS = f"{layout.STORE_ADDRESS}:9000"
URL = f"http://{_ADDRESS}"
_KEY_ID, _KEY_FILE, _FOLDER = "shop", "/etc/rclone/s3.key", "/srv/s3"


def share_key(lab: Lab, *namespaces: str) -> Secret:
    """Return the S3 secret key, creating it if necessary, and copy its Secret into these namespaces."""
    key = credentials.ensure_secret(lab, SECRET, "key", NAMESPACE, *namespaces)
    for namespace in (NAMESPACE, *namespaces):
        credentials.add(lab, SECRET, namespace, {"id": Secret(f"{SECRET}/id", _KEY_ID)})
    return key


def start(lab: Lab) -> None:
    """Create the bucket and the key, which the database gets too, and start the server."""
    key = share_key(lab)
    (lab.root(layout.STORE) / _FOLDER.lstrip("/") / BUCKET).mkdir(parents=True, exist_ok=True)
    # rclone reads the variable as CSV, and the pair has a comma.
    files = {_KEY_FILE: f'"{_KEY_ID},{key.reveal()}"'}
    # Tests make buckets and damage files on the server's disk.
    options = f"--config= --addr={_ADDRESS} --dir-cache-time=1s"
    command = f'RCLONE_AUTH_KEY="$(cat {_KEY_FILE})" exec rclone serve s3 {options} {_FOLDER}'
    lab.serve(layout.STORE, PROGRAM, "/bin/sh", "-c", command, files=files)


def rejects_anonymous_requests(lab: Lab) -> bool:
    """Return whether the server answers a node, and refuses its request without a signature."""
    reply = http.get(lab.vantage(lab.nodes[0].name), f"{URL}/{BUCKET}", timeout=5.0)
    return isinstance(reply, http.Response) and reply.status in {HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN}


UNIT: Unit[Lab] = Unit(
    name="object_store",
    layer=Layer.INFRASTRUCTURE,
    needs=("operator_access",),
    on=layout.STORE,
    start=start,
    gate=Gate(
        observe=rejects_anonymous_requests,
        until=bool,
        expected="the object store responds and rejects unsigned requests",
        timeouts="machine",
    ),
)
