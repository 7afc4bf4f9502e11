"""Collects the scenarios' prerequisites, and finds the scenarios that a missing one would block.

As in a real run, `inventory/needs.py` decides whether an inventory supports a scenario.
"""

import json
import subprocess
import tempfile
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from clusterspec.core import suites
from clusterspec.core.text import take_end
from clusterspec.reports.rbac import load_recorded_permissions
from clusterspec.reports.record.api_permissions import get_optional_permissions
from clusterspec.target.inventory import ParsedInventory, needs
from clusterspec.target.inventory.problem import UserError


@dataclass(frozen=True, slots=True)
class Needs:
    """A scenario's prerequisites, as exported by `clusterspec/runner/collection/needs.py`.

    Attributes:
        chapter: The scenario's category, such as "dns".
        needs: The values of its `@needs:` tags, which the inventory must satisfy.
        requires: The capabilities that the inventory must grant, such as switching nodes off.
        uses: The names of the pytest fixtures that it uses.

    """

    chapter: str
    needs: tuple[str, ...]
    requires: tuple[str, ...]
    uses: frozenset[str]
    tags: tuple[str, ...] = ()


@dataclass(frozen=True)
class Specification:
    """All scenarios by name, and the inventory for which they were collected."""

    inventory: ParsedInventory
    scenarios: Mapping[str, Needs]

    @cached_property
    def unsupported(self) -> Mapping[str, str]:
        """The reason for each scenario that the inventory does not support."""
        return self._find_unsupported(self.inventory)

    def _find_unsupported(self, inventory: ParsedInventory) -> Mapping[str, str]:
        capabilities = inventory.capabilities.granted()
        reasons = {
            name: needs.explain_missing_capability(capabilities, scenario.requires)
            or needs.explain_first_unmet(inventory, scenario.needs)
            for name, scenario in self.scenarios.items()
        }
        return {name: reason for name, reason in reasons.items() if reason}

    def find_newly_unsupported(self, inventory: ParsedInventory) -> frozenset[str]:
        """Return the scenarios that would become unsupported with this reduced inventory."""
        return frozenset(self._find_unsupported(inventory).keys() - self.unsupported.keys())

    def find_users(self, names: Collection[str]) -> frozenset[str]:
        """Return the supported scenarios that use one of these fixtures, or have one of these needs."""
        supported = self.scenarios.keys() - self.unsupported.keys()
        return frozenset(
            name
            for name, scenario in self.scenarios.items()
            if name in supported and not {*scenario.uses, *scenario.needs}.isdisjoint(names)
        )

    def find_by_permissions(self, rights: Collection[str]) -> frozenset[str]:
        """Return the supported scenarios that need any of these RBAC permissions.

        The permissions of each scenario were recorded in an earlier run.
        """
        recorded = {
            name: needed
            for profile in load_recorded_permissions().values()
            for name, needed in profile.items()
        }
        return frozenset(
            name
            for name, scenario in self.scenarios.items()
            if name not in self.unsupported
            and not (
                {*recorded.get(name.partition("[")[0], ())} - get_optional_permissions(scenario.tags)
            ).isdisjoint(rights)
        )

    def chapters(self, names: Iterable[str]) -> str:
        """Count scenarios by category, as in "dns (3 of 48), identity (all 112)"."""
        totals = Counter(scenario.chapter for scenario in self.scenarios.values())
        counts = Counter(self.scenarios[name].chapter for name in names)
        return ", ".join(
            f"{chapter} (all {number})"
            if number == totals[chapter]
            else f"{chapter} ({number} of {totals[chapter]})"
            for chapter, number in sorted(counts.items())
        )


class ScenarioCollector:
    """Collects the scenarios in a subprocess that starts immediately. ``selection`` holds pytest options."""

    def __init__(self, inventory: ParsedInventory, file: Path, *selection: str) -> None:
        self._inventory = inventory
        self._folder = tempfile.TemporaryDirectory(prefix="clusterspec-needs-")
        self._file = Path(self._folder.name) / "needs.json"
        options = ("-q", f"--needs={self._file}", f"--inventory={file.absolute()}", *selection)
        self._process = subprocess.Popen(
            [*suites.pytest_command(), *options],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def result(self) -> Specification:
        """Wait for the subprocess and return the specification. Raises UserError if collection failed."""
        with self._folder:
            output, _ = self._process.communicate()
            if self._process.returncode or not self._file.exists():
                raise UserError("pytest cannot collect the scenarios", take_end(output.strip(), 1000))
            collected = json.loads(self._file.read_text(encoding="utf-8"))
        return Specification(
            self._inventory,
            {
                name: Needs(
                    scenario["chapter"],
                    tuple(scenario["needs"]),
                    tuple(scenario["requires"]),
                    frozenset(scenario["uses"]),
                    tuple(scenario["tags"]),
                )
                for name, scenario in collected.items()
            },
        )
