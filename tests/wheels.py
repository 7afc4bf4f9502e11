"""Installs the wheel into a new environment within seconds: its dependencies are links to this environment's."""

import venv
import zipfile
from pathlib import Path

import pytest
from hatchling.builders.wheel import WheelBuilder

ROOT = Path(__file__).parents[1]


def build(folder):
    (file,) = WheelBuilder(str(ROOT)).build(directory=str(folder))
    return file


def install(wheel, folder, hidden=()):
    """Return the new environment's site-packages, without the packages whose names begin with one of `hidden`."""
    venv.create(folder, symlinks=True)
    (site,) = folder.glob("lib/*/site-packages")
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(site)
    for entry in Path(pytest.__file__).parents[1].iterdir():
        if not entry.name.lstrip("_").removeprefix("editable_impl_").startswith(("clusterspec", *hidden)):
            (site / entry.name).symlink_to(entry)
    return site
