"""Records the hosts, Services and pods to which this process sends requests or commands.

The run record stores them per scenario. They distinguish a scenario that used an application from one that only read
its Kubernetes objects.
"""

import re
from urllib.parse import urlsplit

from clusterspec.core.findings.ref import Ref

_PROXY_PATH = re.compile(r"/api/v1/namespaces/([^/]+)/(pods|services)/(?:https?:)?([^/:]+)[^/]*/proxy\b")
_HOST_AND_PORT = re.compile(r"\[(.+)](?::\d+)?|([^:]+):\d+")
_SERVICE_HOST = re.compile(r"Host ([a-z0-9-]+)\.([a-z0-9-]+)\.svc(?:\..*)?")
_EXEC_KINDS = {kind.lower(): kind for kind in ("DaemonSet", "Deployment", "Service", "StatefulSet")}

_contacts: set[Ref] = set()
_api_servers: set[str] = set()


def ignore_api_server(url: str) -> None:
    """Do not record an API server as a host. With k3s, its address is also that of the LoadBalancer Services."""
    authority = urlsplit(url).netloc.lower()
    _api_servers.update((authority, f"{authority}:443"))


def record_object(ref: Ref) -> None:
    """Record that a workload, a pod or a Service was used."""
    _contacts.add(ref)


def record_request(authority: str, path: str = "") -> None:
    """Record the host of a request, or the pod or Service to which the API server proxies it."""
    if proxied := _PROXY_PATH.search(path):
        record_object(Ref("Pod" if proxied[2] == "pods" else "Service", proxied[1], proxied[3]))
    elif authority not in _api_servers:
        match = _HOST_AND_PORT.fullmatch(authority)
        record_object(Ref("Host", "", (match[1] or match[2] if match else authority).lower()))


def record_exec(namespace: str, target: str) -> None:
    """Record the target of `kubectl exec`: a pod's name, or a form such as ``deployment/NAME``."""
    kind, _, name = target.rpartition("/")
    record_object(Ref(_EXEC_KINDS.get(kind.lower(), "Pod"), namespace, name))


def read_contact(stored: str) -> Ref:
    """Parse a stored host or object. A hostname such as ``db.shop.svc`` stands for its Service."""
    match = _SERVICE_HOST.fullmatch(stored)
    return Ref("Service", match[2], match[1]) if match else Ref.read(stored)


def take_contacts() -> frozenset[Ref]:
    """Return and clear the recorded contacts."""
    recorded = frozenset(_contacts)
    _contacts.difference_update(recorded)
    return recorded
