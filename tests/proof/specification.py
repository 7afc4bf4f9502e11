"""What the fault-injection tests know of the specification: its expected results, and the witnesses of each run."""

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.reports.evaluation.pins import UNSUPPORTED
from clusterspec.runner.collection import pins
from tests.unit.lab.faults.test_catalogue import ROOT

PINS_FILE = f"inventories/lab{pins.SUFFIX}"
PINS = pins.parse((ROOT / PINS_FILE).read_text(encoding="utf-8"))
WITHOUT_API = "sealing-key-strong"
WITNESSES = (
    "storage-class-default",
    "pools-as-planned",
    "vps-route-over-tailnet",
    "component-has-leader",
    "nodes-ready",
    WITHOUT_API,
)
"""Fast scenarios of each chapter that run with every fault: those that it does not concern must pass."""


def is_supported(name: Name) -> bool:
    """Whether the default lab can run a scenario; a new one may have no pin yet."""
    return str(name) not in PINS or PINS[str(name)].expected != UNSUPPORTED
