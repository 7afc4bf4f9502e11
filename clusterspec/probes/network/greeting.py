"""Query test pods, each of which returns its own name over HTTP.

That response, the greeting, shows which pod a request reached.
"""

from dataclasses import dataclass

from clusterspec.core.json_limits import load_json
from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import fail_if_stalled
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.vantage import Vantage

TEST_POD_PORT = 8080
_OK = 200


@dataclass(frozen=True, slots=True)
class Greeting:
    """The names that a test pod returns. They are unique, because each scenario has a new namespace."""

    namespace: str
    pod: str
    node: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.pod} on {self.node}"


def fetch_greeting(
    vantage: Vantage, host: str, port: int = TEST_POD_PORT, *, timeout: float = 10.0
) -> Greeting | NetworkFailure:
    """Return the greeting at this host and port, in `timeout` seconds including `kubectl exec`.

    Raises as `probes.web.http.request`.
    """
    reply = fail_if_stalled(http.get(vantage, f"http://{host}:{port}/", timeout=timeout))
    return reply if isinstance(reply, NetworkFailure) else parse(reply.status, reply.body)


def fetch_greeting_via_api(api: Api, namespace: str, pod: str) -> Greeting | NetworkFailure:
    """Return the greeting of a pod through the API server's pod proxy."""
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}:{TEST_POD_PORT}/proxy/"
    reply = api.request("GET", path, what=f"pod {namespace}/{pod}")
    return reply if isinstance(reply, NetworkFailure) else parse(reply.status, reply.data)


def parse(status: int, body: bytes) -> Greeting | Malformed:
    """Return the greeting in an HTTP response; Malformed if there is none."""
    try:
        document = load_json(body)
        greeting = Greeting(document["namespace"], document["pod"], document["node"])
    except ValueError, KeyError, TypeError:
        return Malformed(f"HTTP {status}, not a test pod's response: {body[:200]!r}")
    return greeting if status == _OK else Malformed(f"HTTP {status} from test pod {greeting}")
