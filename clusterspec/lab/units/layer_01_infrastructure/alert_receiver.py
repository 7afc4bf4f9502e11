"""A webhook outside the cluster that stores Alertmanager's notifications, in place of the owner's pager."""

from http import HTTPStatus

from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

HOST, NAME = "internet", "alerts.example"
URL = f"http://{NAME}/cgi-bin/notifications"
_WEB_ROOT, _NOTIFICATIONS_FOLDER = "/srv/alerts", "/var/lib/alerts"
_MAX_NOTIFICATIONS = 300


def start(lab: Lab) -> None:
    """Write the script, and start its web server."""
    (lab.root(HOST) / _NOTIFICATIONS_FOLDER.lstrip("/")).mkdir(parents=True, exist_ok=True)
    script = lab.render("public/alerts.sh", folder=_NOTIFICATIONS_FOLDER, kept=_MAX_NOTIFICATIONS)
    lab.write(HOST, f"{_WEB_ROOT}/cgi-bin/notifications", script, mode=0o755)
    lab.declare(HOST, "alert-receiver", "/bin/busybox", "httpd", "-f", "-h", _WEB_ROOT)


def answers(lab: Lab) -> bool:
    """Return whether a node can fetch the notifications through the receiver's hostname."""
    reply = http.get(lab.vantage(lab.nodes[-1].name), URL, timeout=5.0)
    return isinstance(reply, http.Response) and reply.status == HTTPStatus.OK


UNIT: Unit[Lab] = Unit(
    name="alert_receiver",
    layer=Layer.INFRASTRUCTURE,
    needs=("public_resolver",),
    on=HOST,
    start=start,
    gate=Gate(observe=answers, until=bool, expected="a node reaches the alert receiver", timeouts="machine"),
)
