"""Tests that start programs; the related unit tests are in tests/unit/lab/test_flux.py."""

import json
from pathlib import Path

from clusterspec.bootstrap.repository.reading.substitution import VARIABLE
from clusterspec.lab.lab import Lab
from tests.unit.cli.discovery import paper
from tests.unit.lab.test_flux import lab

__all__ = ["lab"]


def test_every_variable_has_a_value_in_its_kustomization(lab: Lab, tmp_path: Path) -> None:
    objects = paper.built(lab.inventory, tmp_path)
    assert len(objects) > 100
    assert VARIABLE.findall(json.dumps([*objects.values()])) == []
