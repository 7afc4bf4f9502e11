"""Copy programs from an installed Python package into the build cache of the lab."""

import importlib.metadata
import json
import shutil
import sys
import sysconfig
from pathlib import Path

from clusterspec.lab.artifacts import gobuild
from clusterspec.lab.artifacts.pins import Wheel
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache


def key(wheel: Wheel) -> str:
    """Return the cache key, a hash of the entry in pins.toml. pip has already verified the package's content."""
    check = [wheel.check.command, wheel.check.prints]
    pin = json.dumps([wheel.package, wheel.version, wheel.programs, check, *filter(None, [wheel.within])])
    return cache.key({"wheel": pin.encode()})


def copy(wheel: Wheel, into: Path) -> None:
    """Copy a wheel's programs from this Python environment. Raises UserError unless the pinned version is installed."""
    advice = f"run `make setup`, or install the Python package {wheel.package}=={wheel.version}"
    try:
        installed_version = importlib.metadata.version(wheel.package)
    except importlib.metadata.PackageNotFoundError as error:
        raise UserError(f"the Python package {wheel.package} is not installed", advice) from error
    if installed_version != wheel.version:
        raise UserError(f"{wheel.package} is {installed_version}, but {wheel.version} is pinned", advice)
    folder = Path(sysconfig.get_path("purelib"), wheel.within) if wheel.within else Path(sys.prefix, "bin")
    for program in wheel.programs:
        installed = folder / program
        if not installed.is_file():
            raise UserError(f"{wheel.package} has no {installed}", advice)
        shutil.copyfile(installed, into / program)
        (into / program).chmod(0o755)
    gobuild.verify(wheel.check, into)
