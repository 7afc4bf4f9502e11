"""Prepares the process from which the runs with faults are forked (`tests.shared_lab`); only that process imports this.

Imports, pydantic's schemas and the parsed specification are the same in every run, and take longer than most scenarios.
"""

import gc
import inspect
import json

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.diagnosis.causes import load_issue_tables
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name
from clusterspec.probes.pki.certificates import parse_private_key
from clusterspec.probes.pki.tls import trusting
from clusterspec.probes.secret_stores import printed
from clusterspec.reports.pages import templating
from clusterspec.target.inventory import load
from tests.proof.record import PLACE
from tests.shared_lab import PLUGINS

_INVENTORY = LABS_DIR / lab_name() / "inventory.toml"

pytest.main([*PLUGINS, f"--inventory={_INVENTORY}", "--collect-only", "-qq"])
load_issue_tables()
discover()
trusting(None)
templating.load_template("index.html")
for recording in PLACE.glob("*.json"):
    facts.decode(json.loads(recording.read_bytes()))
if command := load(_INVENTORY).credentials["sealing_key"].command:
    parse_private_key(printed.capture_to_file("sealing_key", command).read_bytes())
inspect.getmodule(discover.__code__)  # indexes the files of all modules, which pytest needs for a traceback
gc.freeze()
