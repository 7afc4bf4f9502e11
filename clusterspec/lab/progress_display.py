"""Show the progress of a lab build that is not part of a test run."""

import contextlib
import sys
from collections.abc import Generator
from dataclasses import replace
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.lab.artifacts import build_display as artifacts
from clusterspec.lab.provider import LabProvider
from clusterspec.target import secret
from clusterspec.target.progress import reference, units
from clusterspec.target.progress.display import ProgressDisplay
from clusterspec.target.progress.forecast import TimeEstimator, UnitsStage


@contextlib.contextmanager
def show_lab_progress(provider: LabProvider) -> Generator[Path]:
    """Show the provider's progress on standard error during this block, and yield the path of the detailed log."""
    names = [unit.name for unit in provider.units()]
    unit_count, is_running, redactor = len(names), bool(provider.generation()), Redactor()
    # The stage counts finished units. The outlook estimates the remaining time.
    stage = (
        UnitsStage("converging the running lab", 0.0, {}, unit_count)
        if is_running
        else units.create_build_stage(unit_count, names=names)
    )
    outlook = TimeEstimator(slowness=reference.estimate_slowness())
    outlook.guessed = is_running
    log_file = artifacts.create_empty_log(f"{provider.name}.log")
    display = ProgressDisplay(sys.stderr, outlook, details=log_file, redact=redactor.text)
    provider.options = replace(provider.options, listener=units.BuildProgressListener(display, stage))
    with (
        secret.notify_of_secrets(redactor.know),
        display,
        artifacts.report_to_display(display, variants=provider.variants),
    ):
        display.stage(stage)
        yield log_file
