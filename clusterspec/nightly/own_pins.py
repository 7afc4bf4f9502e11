"""Creates a pins file automatically for nightly runs whose inventory has none.

The automatic file (`config.own_pins`) is stored with the saved runs, the only folder that the systemd service or pod
can write to. Only a passing (green) run creates it: on a broken cluster, missing scenarios would be recorded as
expected.
"""

from dataclasses import replace

from clusterspec.nightly import session
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.judged_run import RunEvaluation
from clusterspec.nightly.outcome import Outcome
from clusterspec.reports.evaluation import pins


def configure_pins(config: NightlyConfig, *, making: bool = True) -> NightlyConfig:
    """Return the configuration with `own_pins` set, unless there is a pins file next to the inventory.

    `making` says whether this run may create the automatic file. If not, the file is used only if it already exists.
    """
    file = config.memory.with_suffix(".pins")
    if config.schedule or config.file.with_suffix(".pins").exists() or not (making or file.exists()):
        return config
    return replace(config, own_pins=file)


def write_first_pins(config: NightlyConfig, evaluation: RunEvaluation, within: float) -> tuple[str, ...]:
    """Write the pins file after the first green run, in at most `within` seconds. Return any error message."""
    if (
        config.own_pins is None
        or evaluation.run is None
        or evaluation.run.pins
        or evaluation.outcome is not Outcome.GREEN
    ):
        return ()
    process_result = session.run(
        [*config.arguments(config.out), "-qq", "--pin-from-run"], config.folder, within
    )
    if process_result.code or not config.own_pins.is_file():
        return (
            f"The initial expected results (pins) could not be written to {config.own_pins}; the log has the reason.",
        )
    return ()


def describe_pins(config: NightlyConfig, evaluation: RunEvaluation) -> tuple[str, ...]:
    """Return notes about the automatic pins file for the notification."""
    file, run = config.own_pins, evaluation.run
    if file is None or run is None or evaluation.judged is None:
        return ()
    if not run.pins:
        if file.is_file():
            return ("Pinned: from now on, a scenario that goes missing makes the nightly run red.",)
        return ("Not pinned yet: the first passing run records the expected results.",)
    if pins.summarize_outdated(run) or pins.compare(run, evaluation.judged.results)[0]:
        return (
            (
                f"If the difference from the expected results is intended, remove {file}: the next passing "
                "run recreates it."
            ),
        )
    return ()
