"""Steps that check that no object recorded by `clusterspec drift --accept` has disappeared."""

from collections.abc import Callable

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings
from clusterspec.journeys.shared.risks import AdminApis
from clusterspec.probes.settings.holdings import TRACKED_OBJECTS_KEY, find_losses
from clusterspec.probes.settings.recorded import Settings

scenarios("risks/losses.feature")


@then(
    "every workload, CronJob, Ingress and volume that `clusterspec drift --accept` has recorded still exists"
)
def nothing_is_lost(
    products: AdminApis,
    accepted_settings: Callable[[str], Settings],
    record: Recorder,
    some: RequireSome,
    unaccepted: DropAccepted,
) -> None:
    accepted = accepted_settings(TRACKED_OBJECTS_KEY)
    some("accepted object", record("the number of accepted objects", len(accepted)))
    no_findings(unaccepted(find_losses(accepted, products.settings(TRACKED_OBJECTS_KEY))))
