"""The variant `monitoring` of the lab: the chapter holds on prometheus-operator and Jaeger, and notices their faults.

The reports are in reports/out/proof/monitoring.
"""

import pytest

from tests.products.variant import VariantLab, unnamed

LAB = VariantLab("monitoring")
WITH_GRAFANA = {"data-sources-healthy", "node-dashboards-have-data", "stores-refuse-strangers[dashboards]"}


@pytest.fixture(scope="module", autouse=True)
def _built():
    with LAB.built():
        yield


def test_all_supported_observability_scenarios_pass():
    outcome = LAB.specification("healthy", "-n4", only=("observability", "planned-tracing"))
    others = {name: verdict for name, verdict in outcome.verdicts.items() if verdict != "pass"}
    assert others.pop("planned-tracing") in {"unsupported", "planned"}
    assert others == dict.fromkeys(WITH_GRAFANA, "unsupported")


def test_each_fault_is_reported_with_its_object():
    only = [name for fault in LAB.faults for name in fault.must_fail]
    assert unnamed(LAB.specification("faults", "-n4", only=only, faults=LAB.faults), *LAB.faults) == []
