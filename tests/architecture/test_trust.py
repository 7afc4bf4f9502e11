"""Only `probes/pki/authorities.py` decides which authorities are trusted."""

import ast
import re
from collections.abc import Iterator

import pytest

from tests.architecture.code import modules

FINDS_AUTHORITIES = {
    "certifi",
    "get_default_verify_paths",
    "DEFAULT_CA_BUNDLE_PATH",
    "set_default_verify_paths",
}
MAKES_A_CLIENT = {
    "create_default_context",
    "load_default_certs",
    "requests.Session",
    "urllib.request",
    "httpx",
}
MAKES_A_CLIENT |= {
    f"requests.{verb}" for verb in ("request", "get", "head", "post", "put", "patch", "delete")
}
SETTINGS = ("SSL_CERT_FILE", "SSL_CERT_DIR", "_CA_BUNDLE", "GIT_SSL_CAINFO", "http.sslCAInfo")
SIGNS = "|".join((r"or \(?True", "verify", *map(re.escape, (*FINDS_AUTHORITIES, *MAKES_A_CLIENT, *SETTINGS))))
"""The text of each decision has one of these."""
NOT_OBSERVING = tuple(
    f"clusterspec/{folder}/"
    for folder in ("lab", "bootstrap/rebuild", "bootstrap/repository", "check/health")
)
MAY_DECIDE = {
    "clusterspec/probes/pki/authorities.py": "it is the one place",
    "clusterspec/probes/pki/tls.py": "it makes a context of the file that `trusted` returns",
    "clusterspec/probes/web/http.py": "likewise a session",
    "clusterspec/probes/cluster/kubeclient.py": "the API server is trusted as the kubeconfig says",
    "clusterspec/probes/network/tls_contexts.py": "likewise",
    "clusterspec/nightly/delivery.py": "a notification is no observation, and uses the user's proxy and CA",
    "clusterspec/target/identity/common.py": "it administers the identity provider, and observes nothing",
    "clusterspec/target/proxmox.py": "it powers machines, and has a CA option of its own",
    "clusterspec/nightly/install/systemd.py": "it passes the user's variables on",
}


def decisions(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield each place that chooses authorities by itself."""
    nodes = list(ast.walk(tree))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    hints = {getattr(node, field, None) for node in nodes for field in ("annotation", "returns")}
    for node in (node for node in nodes if node not in hints):
        match node:
            case ast.BoolOp(op=ast.Or(), values=[*_, ast.Constant(value=True)]):
                yield node
            case (
                ast.keyword(arg="verify", value=value) | ast.Assign(targets=[ast.Name("verify")], value=value)
            ):
                yield from (part for part in ast.walk(value) if getattr(part, "value", None) is True)
            case ast.Constant(value=str(text)) if node not in docstrings:
                yield from (node for setting in SETTINGS if setting in text)
            case ast.Name(name) | ast.alias(name) | ast.ImportFrom(str(name)):
                yield from [node] if name in FINDS_AUTHORITIES | MAKES_A_CLIENT else []
            case ast.Attribute(value=owner, attr=name):
                names = {name, f"{getattr(owner, 'id', '')}.{name}"}
                yield from [node] if names & (FINDS_AUTHORITIES | MAKES_A_CLIENT) else []
            case _:
                pass


def test_only_listed_modules_choose_the_trusted_cas() -> None:
    # What builds a lab downloads from public servers, and observes no cluster.
    observing = [module for module in modules(mentioning=SIGNS) if not module.name.startswith(NOT_OBSERVING)]
    found = {module.place(node) for module in observing for node in decisions(module.tree)}
    assert sorted(place for place in found if place.partition(":")[0] not in MAY_DECIDE) == []
    assert MAY_DECIDE.keys() <= {place.partition(":")[0] for place in found}


@pytest.mark.parametrize(
    "code",
    [
        "http.get(place, url, verify=roots or True)",
        "url, checked = origin, self.roots or True",
        "get = partial(http.get, verify=True if roots is None else roots)",
        "verify = roots if roots else True",
        "requests.get(url)",
        "from urllib.request import urlopen",
        "import certifi",
        "ssl.create_default_context(cafile=roots)",
        "trust = f'GIT_SSL_CAINFO={roots}'",
        "os.environ['SSL_CERT_FILE'] = name",
    ],
)
def test_code_that_chooses_the_trusted_cas_is_detected(code: str) -> None:
    assert re.search(SIGNS, code)
    assert list(decisions(ast.parse(code)))


def test_passing_a_verify_argument_does_not_count_as_choosing_cas() -> None:
    assert not list(
        decisions(ast.parse("http.get(place, url, verify=roots); http.get(place, url, verify=False)"))
    )
