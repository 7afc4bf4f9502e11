"""Steps that check that settings kept outside Git still match the baseline from `clusterspec drift --accept`."""

from collections.abc import Callable

from pytest_bdd import parsers, scenarios, then

from clusterspec.journeys.shared.accepted import DropAccepted
from clusterspec.journeys.shared.record import Recorder, RequireSome, no_findings
from clusterspec.journeys.shared.risks import AdminApis
from clusterspec.probes.settings.recorded import Settings, find_drift

scenarios("risks/drift.feature")


@then(parsers.parse("the settings of {source} equal those that `clusterspec drift --accept` has recorded"))
def settings_are_accepted(
    source: str,
    products: AdminApis,
    accepted_settings: Callable[[str], Settings],
    record: Recorder,
    some: RequireSome,
    unaccepted: DropAccepted,
) -> None:
    accepted, present = accepted_settings(source), products.settings(source)
    some(f"setting of {source}", record(f"the number of objects of {source}", len({*accepted, *present})))
    no_findings(unaccepted(find_drift(accepted, present)))
