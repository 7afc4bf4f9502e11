"""Every function of `probes` that observes, found by its signature, with arguments to call it."""

import importlib
import inspect
import pkgutil
from annotationlib import Format
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cache, cached_property
from pathlib import Path
from types import ModuleType
from typing import Any

import dns.message

from clusterspec import probes
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.cluster.access import Identity
from clusterspec.probes.cluster.backups import Snapshot
from clusterspec.probes.cluster.etcd import Certificates
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.kubeobjects import Service
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.gitops.flux import Source
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.network.cilium_mesh import Responder
from clusterspec.probes.nodes import talos_api
from clusterspec.probes.nodes.hosts import shell_host
from clusterspec.probes.observability.retention import Usage
from clusterspec.probes.observability.servers import Server
from clusterspec.probes.observability.traces import Trace
from clusterspec.probes.oidc.relying_party import Access
from clusterspec.probes.oidc.tokens import Client
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.secret_stores.vault import VaultClient
from clusterspec.probes.volumes.mounts import Mount
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.target.inventory import RelyingParty
from clusterspec.target.resources.accounts import _Administration as Administered
from clusterspec.target.secret import Secret
from tests.unit.probes.blinding.outcomes import Blind

HOST = "app.example.org"
URL = f"https://{HOST}/path?code=c&state=s&client_id=x"
SHORT, LONG = 0.5, 30.0
"""Seconds that a function waits for an answer that never comes whole, and for one that does, on a busy machine."""


@dataclass(frozen=True)
class Place:
    """Where looks start that all have one outcome."""

    vantage: Blind
    roots: Path
    kubeconfig: Path

    @property
    def timeout(self) -> float:
        return SHORT if self.vantage.outcome.how in {"silent", "slow"} else LONG

    @cached_property
    def api(self) -> Api:
        return Api(self.kubeconfig, self.vantage, timeout=self.timeout)

    @property
    def walker(self) -> LoginSession:
        return LoginSession(self.vantage, self.roots, timeout=self.timeout)

    @property
    def client(self) -> VaultClient:
        return VaultClient(self.vantage, f"https://{HOST}:8200", self.roots, timeout=self.timeout)


FROM: Mapping[str, Callable[[Place], object]] = {
    "AdminClient": lambda place: Administered(HOST, lambda: ACCESS, place.vantage, place.roots),
    "Api": lambda place: place.api,
    "Host": lambda place: shell_host(place.vantage, timeout=place.timeout),
    "VaultClient": lambda place: place.client,
    "Vantage": lambda place: place.vantage,
    "LoginSession": lambda place: place.walker,
}
"""What a function looks from, by the annotation of its parameter. A function without one does not observe."""

ACCESS = Access("admin", Secret("administrator", "pw"))
SECRET = Secret("password", "pw")
NOW = datetime.now(UTC)
LOGIN = f'<form id="kc-form-login" action="https://{HOST}/login"><input name="username"></form>'
POD = {"metadata": {"namespace": "ns", "name": "name"}, "spec": {"containers": [{"name": "app"}]}}
ARGUMENTS: Mapping[str, object] = {
    "access": ACCESS,
    "access_token": "token",
    "address": "192.0.2.1",
    "addresses": ("192.0.2.1", "192.0.2.2"),
    "among": (Ingress("ns", "name", (HOST,), tls={HOST: "secret"}),),
    "argv": ("true",),
    "client": Client("app", SECRET, URL),
    "call": lambda api: api.sys.read_leader_status(),
    "cut": NOW,
    "dialect": "s6",
    "host": HOST,
    "identity": Identity.of_account("ns", "name"),
    "kind": "keycloak",
    "kustomizations": (),
    "method": "GET",
    "metrics": None,
    "name": "Radarr",
    "namespaces": {"cert-manager": "cert-manager"},
    "page": Page(f"https://{HOST}/if/flow/login/", 200, {}, LOGIN),
    "party": RelyingParty("app", URL, URL, ("openid",), "email", role="people"),
    "password": "pw",
    "product": "prometheus",
    "addresses_by_name": {"one": "192.0.2.1"},
    "port": 443,
    "question": dns.message.make_query(HOST, "A"),
    "questions": ((HOST, "A"),),
    "rdtype": "A",
    "remote": Remote(URL),
    "seconds": 0.2,
    "service": Service("name", "ns", "LoadBalancer"),
    "since": NOW,
    "source": Source("GitRepository", "ns", "name", ready=True, artifact="http://source.ns.svc/name.tar.gz"),
    "snapshot": Snapshot("/snapshots/a.db", 1, NOW),
    "trace": Trace.new(),
    "usage": Usage("Service ns/name", 1.0, 1.0),
    "username": "anna",
    "volumes": {"PersistentVolumeClaim ns/name": {"hostPath": {"path": "/data"}}},
}
"""By the name of the parameter; any other text is "name"."""
BY_TYPE = {
    "Iterable[TcpEndpoint]": (("192.0.2.1", 443),),
    "Sequence[Mount]": (
        Mount("PersistentVolumeClaim ns/name", "Pod ns/name", "app", "0a1b", "/data", writable=True),
    ),
    "Sequence[Responder]": (Responder("one", "192.0.2.1", of_pods=False),),
    "Served": Served("Widget", "example.com", "/apis/example.com/v1", "widgets", namespaced=True),
}
URLS = frozenset({"directory", "endpoint", "issuer", "jwks_uri", "origin", "token_endpoint", "url"})


def modules() -> Iterator[ModuleType]:
    for found in pkgutil.walk_packages(probes.__path__, f"{probes.__name__}."):
        yield importlib.import_module(found.name)


@cache
def functions() -> Mapping[str, Callable[..., object]]:
    """All public functions that observe, by "MODULE.NAME"."""
    return {
        f"{module.__name__.removeprefix('clusterspec.')}.{name}": function
        for module in modules()
        for name, function in vars(module).items()
        if inspect.isfunction(function)
        and function.__module__ == module.__name__
        and not name.startswith("_")
        and _observes(function)
    }


def _observes(function: Callable[..., object]) -> bool:
    kinds = set(map(_kind, _read_parameters(function).values()))
    in_browser = function.__module__.startswith("clusterspec.probes.browser.") and "Page" in kinds
    return in_browser or bool(kinds & {*FROM, "Site"})


def _read_parameters(function: Callable[..., object]) -> Mapping[str, inspect.Parameter]:
    return inspect.signature(function, annotation_format=Format.STRING).parameters


def _kind(parameter: inspect.Parameter) -> str:
    return str(parameter.annotation).partition(" | ")[0]


ONLY_LISTEN = (talos_api.connect_anonymously,)
"""They wait for the server's first bytes, and no server here speaks first."""


def call(function: Callable[..., object], place: Place) -> object:
    """Call a function that looks from this place, with arguments that fit its signature."""
    if function is snapshots.take_snapshot:  # without a kind it sends nothing
        return function(place.api, "Pod")
    return function(**dict(_arguments(function, place)))


def _arguments(function: Callable[..., object], place: Place) -> Iterator[tuple[str, Any]]:
    files: Mapping[str, object] = {
        "certs": Certificates(place.roots, place.roots, place.roots),
        "kubeconfig": place.kubeconfig,
        "roots": place.roots,
        "ca": place.roots,
        "netns": place.roots.parent,
        "proc": place.roots.parent,
        "verify": place.roots,
    }
    for name, parameter in _read_parameters(function).items():
        if parameter.kind is parameter.VAR_POSITIONAL:
            continue
        if _kind(parameter) in FROM:
            yield name, FROM[_kind(parameter)](place)
        elif _kind(parameter) == "JsonObject" and name == "pod":
            yield name, POD
        elif _kind(parameter) == "Server" and name == "server":
            yield (
                name,
                Server("Service ns/name", place.vantage, f"http://{HOST}", namespace="ns", claims=("data",)),
            )
        elif _kind(parameter) in BY_TYPE:
            yield name, BY_TYPE[_kind(parameter)]
        elif name in files:
            yield name, files[name]
        elif name in {"timeout", "idle", "within"}:
            yield name, SHORT if function in ONLY_LISTEN else place.timeout
        elif parameter.default is parameter.empty:
            yield name, _url_or_name(name)


def _url_or_name(name: str) -> object:
    return URL if name in URLS else ARGUMENTS.get(name, "name")
