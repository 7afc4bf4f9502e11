"""A Helm repository outside the cluster that serves the upstream charts, in place of their public repositories."""

import shutil
from http import HTTPStatus

from clusterspec.lab.artifacts import charts, manifests
from clusterspec.lab.artifacts.build import MANIFESTS
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOST, NAME = "parent", "charts.example"
_FOLDER = "/srv/charts"


def start(lab: Lab) -> None:
    """Copy the charts to the machine, and start its web server."""
    served = lab.root(HOST) / _FOLDER.lstrip("/")
    shutil.copytree(lab.artifacts.manifests / manifests.CHARTS, served, dirs_exist_ok=True)
    lab.declare(HOST, "chart-repository", "/bin/busybox", "httpd", "-f", "-h", _FOLDER)


def is_reachable(lab: Lab) -> bool:
    """Return whether a node can fetch the index through the repository's hostname."""
    reply = http.get(lab.vantage(lab.nodes[-1].name), f"http://{NAME}/{charts.INDEX}", timeout=5.0)
    return isinstance(reply, http.Response) and reply.status == HTTPStatus.OK


UNIT: Unit[Lab] = Unit(
    name="chart_repository",
    layer=Layer.INFRASTRUCTURE,
    needs=("public_resolver",),
    on=HOST,
    artifacts=(MANIFESTS,),
    start=start,
    gate=Gate(
        observe=is_reachable, until=bool, expected="a node reaches the Helm repository", timeouts="machine"
    ),
)
