"""No function that observes takes a bad answer for a good state, whatever the answer is."""

import json
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatch
from pathlib import Path
from typing import NamedTuple

import pytest
import requests

from clusterspec.core.findings.finding import Finding
from clusterspec.probes.cluster import access
from clusterspec.probes.cluster.apiserver import ApiHealth, WriteRefused
from clusterspec.probes.gitops.flux import Download
from clusterspec.probes.leftovers import Leftovers
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.notify import Capture, Traffic
from clusterspec.probes.nameservers.transfer import CutAfterOpening, RefusedTransfer, Stalled
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.observability.servers import Failed
from clusterspec.probes.oidc import signin
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.relying_party import Refusal
from clusterspec.probes.oidc.tokens import RefusedExchange
from clusterspec.probes.oidc.walk import Page
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.planned import Answered
from clusterspec.probes.recovery.acme import Account
from clusterspec.probes.web import pages
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.sessions import Announced
from clusterspec.target.resources.accounts import MALFORMED_RESPONSE_ERRORS
from tests.architecture.code import ROOT
from tests.unit.probes.blinding.outcomes import BAD, Outcome, blind
from tests.unit.probes.blinding.walk import HOST, Place, call, functions
from tests.unit.probes.servers import Authority

BOUND = 120.0
"""Seconds that a call may take on a busy machine; many end after 0.5 s, none waits for ever."""
NOT_CALLED: Mapping[str, tuple[str, str]] = {
    "probes.products.*.pages.*": ("reads a page in Chromium", "browser/test_applications.py"),
    "probes.browser.*": ("reads a page in Chromium", "browser/test_login.py"),
    "probes.cluster.direct_exec.run": (
        "returns the raw output, for its caller to read",
        "test_direct_exec.py",
    ),
    "probes.cluster.websockets.open_websocket": ("returns a connection", "test_direct_exec.py"),
    "probes.cluster.kubeclient.create_client": (
        "returns a client that has sent nothing",
        "test_kubernetes.py",
    ),
    "probes.nameservers.dns.transports": ("reads the type of the vantage point", "test_dns.py"),
    "probes.pki.expiry.read_kubeconfig_validity": ("reads the kubeconfig", "test_expiry.py"),
    "probes.gitops.git.run": ("returns what git has said, for its caller to read", "test_refusals.py"),
    "probes.web.http.session": ("returns a client that has sent nothing", "test_http.py"),
    "probes.nodes.hosts.node_host": ("returns a host that has run nothing", "test_node_system.py"),
    "probes.nodes.hosts.translate_errors": ("only translates the errors of its body", "test_node_system.py"),
    "probes.nodes.hosts.shell_host": ("returns a host that has run nothing", "test_node.py"),
    "probes.observability.deliveries.inbox": (
        "returns a client that has sent nothing",
        "test_observability.py",
    ),
    "probes.oidc.keycloak.asks": ("reads a page that was requested before", "test_oidc.py"),
    "probes.planned.forward_to_product": (
        "returns a vantage point that has sent nothing",
        "test_planned_applications.py",
    ),
    "probes.network.pools.dial_from": ("changes a client that has sent nothing", "test_http.py"),
    "probes.network.time_limit.guard_socket": ("registers a socket, and sends nothing", "test_http.py"),
    "probes.recovery.admission.report_rejected_pods": (
        "lists by `snapshots.take`, and only after a refusal",
        "test_recovery.py",
    ),
    "probes.recovery.databases.accepts_password": (
        "reads the status of the database's client",
        "test_recovery.py",
    ),
    "probes.recovery.images.find_unpullable": (
        "lists by `snapshots.take`, and only what a template needs",
        "test_recovery.py",
    ),
    "probes.secret_stores.vault_reader.open_reader": (
        "returns a client that has sent nothing",
        "test_vault.py",
    ),
    "probes.web.sessions.open_session": (
        "returns a connection, on which nothing was sent",
        "test_sessions.py",
    ),
}
"""Functions without an outcome of their own: why, and their test in `tests/{unit,integration}/probes`."""
LEGITIMATE: Mapping[tuple[str, str], str] = {
    ("probes.products.*.api.session", "401"): "the application answers that there is no session",
    ("probes.products.*.api.session", "403"): "the application answers that there is no session",
    ("probes.products.harbor.api.account", "list instead of an object"): "Harbor lists no such user",
    ("probes.products.harbor.api.remove", "list instead of an object"): "Harbor lists no such user",
    (
        "probes.products.harbor.audit.list_robot_expiries",
        "list instead of an object",
    ): "Harbor lists no robot and no project",
    ("probes.observability.*", "404 of a proxy"): "an API server answers so for a group that it lacks",
    (
        "probes.observability.shipping.container_logs",
        "500",
    ): "an API server answers so for a node that is down",
    ("probes.observability.shipping.container_logs", "page of a proxy"): "the log itself, which is any text",
    ("probes.planned.read_command_output", "*"): "the output itself, which the scenario compares",
    ("probes.nodes.talos.extensions", "*"): "the scenario requires the planned names",
    ("probes.nodes.mirrors.read_registry_mirrors", "list of nulls"): "it is a valid file name and valid TOML",
    ("probes.nameservers.lookup.resolve_at_server", "*"): "its steps require an address; none is a failure",
    ("probes.oidc.authentik.asks", "*"): "the page is then read as a refusal",
    ("probes.nameservers.resolvers.resolvers", "*"): "no nameserver in the file is itself the fault",
    ("probes.cluster.usage.top_nodes", "*"): "the scenario compares the names with those of the inventory",
    (
        "probes.secret_stores.vault.try_call",
        "*",
    ): "it returns the answer itself, which the other functions read",
    (
        "probes.secret_stores.vault.accepts_role",
        "403",
    ): "the scenario requires that an unknown role is not accepted",
}
"""Answers that are bad for other functions only."""


class Got(NamedTuple):
    """The end of a call: what it returned or raised, and after how many seconds."""

    name: str
    value: object
    raised: bool
    seconds: float


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority.made(tmp_path_factory.mktemp("authority"), "blinding")


@pytest.fixture(scope="module")
def tls(authority: Authority) -> ssl.SSLContext:
    return authority.server(HOST)


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("kubeconfig") / "config"
    parts = {"cluster": {"server": "http://192.0.2.1:6443"}, "user": {"token": "a-token"}}
    found = {f"{kind}s": [{"name": "one", kind: content}] for kind, content in parts.items()}
    context = {"name": "one", "context": {"cluster": "one", "user": "one"}}
    file.write_text(json.dumps({**found, "contexts": [context], "current-context": "one"}))
    return file


def called() -> Mapping[str, Callable[..., object]]:
    return {
        name: function
        for name, function in functions().items()
        if not any(fnmatch(name, one) for one in NOT_CALLED)
    }


def observe(function: Callable[..., object], place: Place) -> object:
    """Call a function, and wait for what it returns before it has looked."""
    found = call(function, place)
    if isinstance(found, Iterator):
        return tuple(found)
    return found.traffic() if isinstance(found, Capture) else found


def failed(value: object, outcome: Outcome) -> bool:  # noqa: C901, PLR0911, PLR0912 - a table
    """Whether no condition on a good state can accept this value."""
    match value:
        case NetworkFailure() | CannotObserve() | WriteRefused() | access.Denied() | signin.Denied():
            return True
        case RefusedExchange() | Refusal() | RefusedTransfer() | CutAfterOpening() | Stalled():
            return True
        case (
            Response() | Page() | pages.Page() | requests.Response() | Announced() | Visit()
        ):  # the answer itself
            return True
        case (
            Connected() | Handshake() | Validity() | (str(), int())
        ):  # true where a server accepts connections, whatever it answers
            return outcome.error is None
        case ApiHealth():
            return not value.answering
        case Answer():
            return value.rcode != "NOERROR"
        case Answered():
            return not value.itself
        case Discovery():
            return value.missing != ()
        case Download():
            return value.failure != ""
        case Leftovers():
            return not value.nothing
        case Finding():
            return True
        case Account():
            return value.refusal != ""
        case Traffic():
            return value.others == 0
        case str():  # the output itself
            return bool(value) and outcome.program is not None and value == outcome.program[1].strip()
        case dict() if value.keys() == {(HOST, "A")}:  # of one question
            return failed(value[HOST, "A"], outcome)
        case (one,):  # of one server
            return failed(one, outcome)
        case _:
            return False


def is_wrong(got: Got, outcome: Outcome) -> bool:
    if any(fnmatch(got.name, name) and fnmatch(outcome.name, of) for name, of in LEGITIMATE):
        return False
    if got.raised:
        # Their callers in `resources` turn these errors into verdicts.
        audits = got.name.endswith(
            (".audit.settings", ".audit.list_token_expiries", ".audit.list_robot_expiries")
        )
        writes = got.name.endswith((".remove", ".open_temporary_admin"))
        caught = (OSError, *MALFORMED_RESPONSE_ERRORS) if writes else (OSError,) if audits else ()
        return not isinstance(got.value, (CannotObserve, Failed, *caught))
    return not failed(got.value, outcome)


@pytest.mark.parametrize("outcome", BAD, ids=str)
def test_no_probe_reports_a_healthy_state_for_a_bad_response(
    outcome: Outcome, tls: ssl.SSLContext, authority: Authority, kubeconfig: Path
) -> None:
    with blind(outcome, tls) as vantage, ThreadPoolExecutor(32) as pool:
        place = Place(vantage, authority.file, kubeconfig)

        def get(name: str, function: Callable[..., object]) -> Got:
            began = time.monotonic()
            try:
                value, raised = observe(function, place), False
            except Exception as error:  # noqa: BLE001 - of every kind, to report it
                value, raised = error, True
            return Got(name, value, raised, time.monotonic() - began)

        found = list(pool.map(get, *zip(*called().items(), strict=True)))
    wrong = [f"{one.name}: {type(one.value).__name__} {one.value}" for one in found if is_wrong(one, outcome)]
    assert wrong == []
    assert [f"{one.name}: {one.seconds:.0f} s" for one in found if one.seconds > BOUND] == []


def test_every_probe_function_is_called_or_has_its_own_test() -> None:
    assert len(called()) * len(BAD) > 2500
    assert [one for one in NOT_CALLED if not any(fnmatch(name, one) for name in functions())] == []
    folders = (ROOT / "tests/unit/probes", ROOT / "tests/integration/probes")
    assert [
        test for _, test in NOT_CALLED.values() if not any(any(folder.rglob(test)) for folder in folders)
    ] == []
