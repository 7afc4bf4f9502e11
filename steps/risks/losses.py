"""Steps that check that no object recorded by `clusterspec drift --accept` has disappeared.

`HOLDINGS` names the section of that baseline that lists workloads, CronJobs, Ingresses and volumes.
`products.settings(HOLDINGS)` reads the current list from the cluster. `some(kind, objects)` returns the objects,
and stops the scenario if there are none to check. `unaccepted` drops the findings that the user has accepted in the
inventory.
"""

from __future__ import annotations

from collections.abc import Callable

from pytest_bdd import scenarios, then

from clusterspec.probes.settings.holdings import HOLDINGS, find_losses
from clusterspec.probes.settings.recorded import Settings
from clusterspec.steps.vocabulary.accepted import Unaccepted
from clusterspec.steps.vocabulary.record import Recorder, Some, no_findings
from clusterspec.steps.vocabulary.risks import Products

scenarios("risks/losses.feature")


@then(
    "every workload, CronJob, Ingress and volume that `clusterspec drift --accept` has recorded still exists"
)
def nothing_is_lost(
    products: Products,
    accepted_settings: Callable[[str], Settings],
    record: Recorder,
    some: Some,
    unaccepted: Unaccepted,
) -> None:
    accepted = accepted_settings(HOLDINGS)
    some("accepted object", record("the number of accepted objects", len(accepted)))
    no_findings(unaccepted(find_losses(accepted, products.settings(HOLDINGS))))
