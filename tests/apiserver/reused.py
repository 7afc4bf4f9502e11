"""One API server for many tests: to empty it takes a fiftieth of the processor time of a start."""

import base64
import shutil
from contextlib import contextmanager
from dataclasses import dataclass

import requests

from clusterspec.probes.waiting import Timeouts, eventually
from tests.apiserver.server import SOON, ApiServer, direct_session, started

NAMESPACES = {"default", "kube-node-lease", "kube-public", "kube-system"}
_ITS_OWN = (b"/registry/apiregistration.k8s.io/", b"/registry/ranges/")
"""What the server derives from other objects, and removes with them."""
_MOST_OPERATIONS = 128
"""In one transaction of etcd."""
_AT_ONCE = Timeouts(within=SOON.within, every=0.02)


@dataclass(kw_only=True)
class ReusedServer(ApiServer):
    """It keeps its connection, and the objects that it had when it was made."""

    session: requests.Session

    def __post_init__(self):
        self._until(lambda: self._cached_namespaces() == NAMESPACES, "the server has made its namespaces")
        self._until(lambda: self.request("GET", "/api/v1/services")["items"], "it has made its Service")
        self._first = self._keys()
        self._groups = self._served_groups()

    @contextmanager
    def _session(self):
        yield self.session

    def empty(self):
        """Remove what tests have created. It is done in etcd: no controller runs that would end a namespace."""
        deletions = [
            {"request_delete_range": {"key": base64.b64encode(key).decode()}}
            for key in sorted(self._keys() - self._first, key=lambda key: b"/namespaces/" in key)
            if not key.startswith(_ITS_OWN)
        ]
        for start in range(0, len(deletions), _MOST_OPERATIONS):
            self._ask_etcd("txn", success=deletions[start : start + _MOST_OPERATIONS])
        self._until(
            lambda: (self._cached_namespaces(), self._served_groups()) == (NAMESPACES, self._groups),
            "the server has forgotten the namespaces and the custom kinds",
        )
        shutil.rmtree(self.folder / ".kube", ignore_errors=True)  # what kubectl has discovered

    def _until(self, holds, expected):
        eventually(holds, bool, expected=expected, timeouts=_AT_ONCE)

    def _ask_etcd(self, method, **body):
        answer = self.session.post(f"{self.etcd}/v3/kv/{method}", json=body, timeout=60)
        assert answer.ok, answer.text
        return answer.json()

    def _keys(self):
        first, last = (base64.b64encode(key).decode() for key in (b"/registry/", b"/registry0"))
        found = self._ask_etcd("range", key=first, range_end=last, keys_only=True)
        return {base64.b64decode(each["key"]) for each in found["kvs"]}

    def _cached_namespaces(self):
        found = self.request("GET", "/api/v1/namespaces?resourceVersion=0")
        return {each["metadata"]["name"] for each in found["items"]}

    def _served_groups(self):
        return {group["name"] for group in self.request("GET", "/apis")["groups"]}


@contextmanager
def reused(folder):
    with started(folder) as server, direct_session() as session:
        yield ReusedServer(**vars(server), session=session)
