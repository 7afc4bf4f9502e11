"""The webhook that notifies the Flux Receiver of each push to the Git server."""

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.lab import Lab
from clusterspec.lab.units import publishing
from clusterspec.lab.units.layer_01_infrastructure import acme, git_server
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit

_SERVICE = "flux-receiver"
_RECEIVER = "/apis/notification.toolkit.fluxcd.io/v1/namespaces/flux-system/receivers/git-server"


def start(lab: Lab) -> None:
    """Write the configuration of the server's hook. The path is a secret, so curl reads it from a file."""
    path = get_mapping(lab.api().get("the Receiver", _RECEIVER) or {}, "status")["webhookPath"]
    lab.write(git_server.HOST, "/etc/git/roots.pem", acme.root_ca_file(lab, lab.acme.environment).read_text())
    url = f"https://{lab.inventory.services[_SERVICE].host}{path}"
    lab.write(git_server.HOST, "/etc/git/webhook", f"url = {url}\ncacert = /etc/git/roots.pem\n")


UNIT: Unit[Lab] = Unit(
    name="git_webhook",
    layer=Layer.CONFIGURATION,
    needs=("flux_receiver",),
    on=git_server.HOST,
    start=start,
    gate=Gate(
        # Request "/", because calling the webhook path would modify the GitRepository in every bootstrap.
        observe=lambda lab: publishing.http_problems(lab, _SERVICE, "/", text="ok"),
        expected="the Flux Receiver's public hostname serves a trusted certificate",
        timeouts="test_site",
    ),
)
