"""A build of the lab on a display, outside a run of the specification."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Generator
from dataclasses import replace
from pathlib import Path

from clusterspec.provisioning import secret
from clusterspec.provisioning.lab.artifacts import watching as artifacts
from clusterspec.provisioning.lab.provider import LabProvider
from clusterspec.provisioning.terminal import reference, units
from clusterspec.provisioning.terminal.display import Display
from clusterspec.provisioning.terminal.forecast import Outlook, Units
from clusterspec.redaction.redactor import Redactor


@contextlib.contextmanager
def shown(provider: LabProvider) -> Generator[Path]:
    """Show what the provider builds in this block on the standard error; yields the file with the details."""
    total, runs, known = len(provider.units()), bool(provider.generation()), Redactor()
    stage = Units("converging the lab that runs", 0.0, {}, total) if runs else units.stage(total)
    outlook = Outlook(slowness=reference.slowness())
    outlook.guessed = runs
    details = artifacts.emptied(f"{provider.name}.log")
    display = Display(sys.stderr, outlook, details=details, redact=known.text)
    provider.options = replace(provider.options, listener=units.Watch(display, stage))
    with secret.heard_by(known.know), display, artifacts.on(display, variants=provider.variants):
        display.stage(stage)
        yield details
