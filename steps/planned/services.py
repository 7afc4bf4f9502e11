"""The planned services answer from the public internet."""

from __future__ import annotations

import re

from pytest_bdd import parsers, scenarios, then

from clusterspec.inventory import Acme, Planned
from clusterspec.probes import planned
from clusterspec.probes.planned import Answered
from clusterspec.probes.vantage import Vantage
from clusterspec.steps.vocabulary.record import Recorder

scenarios("planned/services.feature")


@then(parsers.parse("from the public internet {service} answers over HTTPS as itself"))
def service_answers(
    internet: Vantage, inventory: Planned, acme: Acme, record: Recorder, service: str
) -> None:
    host = _host(inventory, service)
    answer = record(f"https://{host}", planned.product(internet, host, service, acme.chosen.roots), internet)
    assert isinstance(answer, Answered) and answer.itself, f"{host}: {answer}"  # noqa: PT018 - one claim


def _host(inventory: Planned, service: str) -> str:
    """Return the host of a service in the inventory; by default, its name in the cluster's domain."""
    name = re.sub(r"[^a-z]+", "-", service.lower())
    found = inventory.services.get(name)
    return (found.host if found else None) or f"{name}.{inventory.cluster.domain}"
