"""The public API for writing your own scenarios: fixture types, exceptions and probes.

Probes are the modules that query the cluster or the network. The built-in shared steps, the fixtures named in
``FIXTURES`` and the modules in ``PROBES`` are also public. Everything else may change in any version. See
docs/journeys/your-scenarios.md.
"""
# ruff: noqa: E402

from pathlib import Path

from clusterspec.runner.loading.modules import rewrite_assertions

# A conftest may import this module before pytest has loaded the plugin.
rewrite_assertions()

from clusterspec.core import suites
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.shared.sentences import Sentence
from clusterspec.journeys.steps.browser_sessions import SignedInPage
from clusterspec.journeys.wiring import CredentialFile, OnNode, Scratch, Wait
from clusterspec.probes import kubernetes, refusals
from clusterspec.probes.cluster import resources
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns, lookup
from clusterspec.probes.network import tcp
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web import http, pages
from clusterspec.runner.verdicts import NotRun, Unsupported
from clusterspec.target.inventory import Inventory, LeftOut

__all__ = [
    "FIXTURES",
    "PROBES",
    "Api",
    "CannotObserve",
    "CredentialFile",
    "Finding",
    "Inventory",
    "LeftOut",
    "NetworkFailure",
    "NotRun",
    "OnNode",
    "Recorder",
    "Ref",
    "Rule",
    "Scratch",
    "Sentence",
    "SignedInPage",
    "Timeouts",
    "Unsupported",
    "Vantage",
    "Wait",
    "blaming",
    "dns",
    "feature_of",
    "http",
    "kubernetes",
    "lookup",
    "no_findings",
    "pages",
    "refusals",
    "resources",
    "tcp",
    "tls",
]

FIXTURES = (
    *("api", "inventory", "workstation", "internet", "vps", "sentence", "trusted_roots"),
    *("eventually", "holds", "record", "attach", "scratch", "credential", "know"),
    *("signed_in_page", "node_host", "vault_client"),
)
"""The names of the fixtures that a step of yours may have as parameters."""
PROBES = (dns, http, kubernetes, lookup, pages, resources, tcp, tls)


def feature_of(module: str | Path) -> str:
    """Return the path of a step module's feature: ``scenarios(feature_of(__file__))``.

    The feature of ``steps/apps/wiki.py`` is ``features/apps/wiki.feature``. Raises FileNotFoundError if it is missing.
    """
    file = suites.resolve_path(Path(module))
    roots = [ancestor.parent for ancestor in file.parents if ancestor.name == suites.STEPS]
    candidates = [suites.Suite(root).feature(file) for root in roots]
    if feature := next(filter(Path.is_file, candidates), None):
        return str(feature)
    raise FileNotFoundError(
        f"{file} has no feature: {candidates[0]} does not exist"
        if candidates
        else f"{file} is not in a folder {suites.STEPS}/"
    )
