"""The registry caches images of every public registry."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.inventory import Acme, Planned
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import UNEXPECTED_ANSWER

scenarios("planned/pull_through_cache.feature")

OK = 200


@then(parsers.parse("from the operator's workstation the registry serves {image} of {project}"))
def registry_serves(
    workstation: Vantage, inventory: Planned, acme: Acme, record: Recorder, image: str, project: str
) -> None:
    url = f"https://{inventory.host_of('harbor')}/v2/{project}/{image}/tags/list"
    answer = record(url, http.get(workstation, url, verify=acme.chosen.roots), workstation)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host_of(url))):
        assert _listed(answer) == f"{project}/{image}", f"{url}: {answer}"


def _listed(answer: Response | NetworkFailure) -> str | None:
    """Return the name of the image whose tags a registry lists; None if it lists none."""
    return answer.json().get("name") if isinstance(answer, Response) and answer.status == OK else None
