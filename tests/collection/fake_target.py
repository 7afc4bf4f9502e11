"""A target without a cluster: what the suite does around a target is tried on this one. PYTEST_DONT_REWRITE"""

import os
import time
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.target.events import Outcome, PhaseEvent
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.target import Target
from tests.collection.isolation import OfflineVantage, restrict_to_loopback

UNITS = (("00-persistent-auth", "keys"), ("01-infrastructure", "etcd"), ("02-services", "metallb"))


class Failed(UserError):
    """As ``target.converge.ProvisioningFailed``: it knows a log."""

    log: Path


@dataclass(frozen=True)
class FakeProvider:
    """Builds a file. ``trouble`` says what goes wrong; ``marks`` are files that say what was done."""

    root: Path
    inventory: ParsedInventory
    options: ProviderOptions
    trouble: str

    @property
    def capabilities(self) -> frozenset[str]:
        return frozenset({"rebuild"})

    def units(self) -> list[SimpleNamespace]:
        return [SimpleNamespace(name=name, needs=()) for _, name in UNITS]

    def check(self) -> None:
        if self.trouble == "no-root":
            raise UserError("this is not root", "run it as root")

    def generation(self) -> str:
        mark = self.root / "generation"
        return mark.read_text() if mark.exists() else ""

    def build(self) -> Target:
        for layer, unit in UNITS:
            failed = self.trouble == "broken" and unit == "etcd"
            outcome = Outcome.FAILED if failed else Outcome.READY
            event = PhaseEvent(
                self.options.build, layer, unit, time.time(), 0.25, outcome, "no quorum" if failed else ""
            )
            self.options.listener.finished(event)
            if failed:
                problem = Failed(f"unit '{unit}' (layer {layer}) did not become ready", "see its log")
                problem.log = self.root / "etcd" / "current"
                problem.log.parent.mkdir()
                problem.log.write_text("no leader, no cry")
                raise problem
        with (self.root / "builds").open("a") as file:
            file.write("built\n")
        (self.root / "generation").write_text(str(time.time_ns()))
        return self.attach()

    def attach(self) -> Target:
        if self.trouble == "unreachable":
            raise UserError("the cluster does not answer", "make it answer")
        if self.trouble == "lost" and not self.options.identity:
            raise UserError("the cluster no longer answers", "make it answer")
        if self.trouble == "exits":
            os._exit(0)
        return Target(
            name="fake",
            provider=self.inventory.cluster.provider,
            inventory=self.inventory,
            kubeconfig=self.root / "no-kubeconfig",
            identity="00000000-0000-0000-0000-000000000000",
            vantages={"workstation": OfflineVantage("the operator's workstation")},
            capabilities=self.capabilities,
        )

    def destroy(self) -> None:
        (self.root / "generation").unlink(missing_ok=True)
        (self.root / "destroyed").touch()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--trouble", default="")


def pytest_configure(config: pytest.Config) -> None:
    config.add_cleanup(restrict_to_loopback())


def pytest_clusterspec_provider(
    config: pytest.Config, inventory: ParsedInventory, options: ProviderOptions
) -> FakeProvider:
    trouble = str(config.getoption("trouble"))
    if trouble == "lost" and not hasattr(config, "workerinput"):
        trouble = ""  # it is lost after the owner has attached
    return FakeProvider(config.rootpath, inventory, options, trouble)
