"""Run the repository's own tools as its maintainer would: TFLint, a Terraform plan and Git hooks.

The output may contain secrets, so only the requested data is returned, or the tail of the output on failure.
"""

from __future__ import annotations

import posixpath
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec.bootstrap.repository.reading import files
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory import commands
lazy from clusterspec.probes.vantage import Completed, Vantage

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.target.inventory.services import Repository

TFLINT_CONFIG = ".tflint.hcl"
_TIMEOUT_SECONDS = 600.0
_OUTPUT_TAIL_CHARS = 600
"""The number of characters from the end of a failed command's output to include in the error."""
_IN_FOLDER = ("sh", "-c", 'cd "$0" && exec "$@"')
_CREATING_ACTIONS = {"create", "read", "replace"}
"""The Terraform plan actions that may create something. "read" is a data source that is read during the apply."""
_SAMPLE = """\
terraform {
  required_providers {
    null = { source = "hashicorp/null", version = "~> 3.0" }
  }
}

resource "random_id" "sample" {
  byte_length = 8
}
"""
"""A module that declares one provider, and uses another."""


@dataclass(frozen=True, slots=True, order=True)
class TflintIssue:
    """A TFLint finding. ``file`` is relative to the folder in which TFLint ran."""

    file: str
    rule: str
    message: str

    def __str__(self) -> str:
        return f"{self.file}: {self.rule}: {self.message}"


@dataclass(frozen=True, slots=True)
class CheckoutTools:
    """Runs commands in the checkout as its operator would. Methods raise CannotObserve if a program fails to run."""

    workstation: Vantage
    repository: Repository

    def run(self, command: Sequence[str], folder: Path | None = None) -> Completed:
        """Run a command in the checkout's environment. The working directory is ``folder``, or else the checkout."""
        root = self.repository.path.absolute()
        wrapper = (*_IN_FOLDER, str(root), *self.repository.environment, *_IN_FOLDER, str(folder or root))
        try:
            process = self.workstation.run([*wrapper, *command], timeout=_TIMEOUT_SECONDS)
        except CannotObserve as error:
            # The original error quotes the whole command, which may contain secrets.
            raise CannotObserve(self._format_command(command), error.vantage, error.because) from None
        return replace(process, argv=())

    def require(self, command: Sequence[str], folder: Path | None = None) -> str:
        """Return the output of a command that must succeed."""
        process = self.run(command, folder)
        if process.returncode:
            raise self._build_error(command, process, process.stderr)
        return process.stdout

    def keys(self) -> int:
        """Count the Tailscale auth keys, as the nonblank lines that the configured ``list_keys`` command prints."""
        return sum(bool(line.strip()) for line in self.require(self.repository.list_keys).splitlines())

    def plan(self) -> dict[str, tuple[str, ...]]:
        """Run a plan. Return the type and name of each resource that would be created or read, by address."""
        # An environment variable reaches Terraform even through a wrapper script.
        process = self.run(
            [
                "sh",
                "-c",
                'TF_CLI_ARGS_plan="$TF_CLI_ARGS_plan $0" exec "$@"',
                "-json -input=false",
                *self.repository.plan,
            ]
        )
        events = [
            event for line in process.stdout.splitlines() if (event := parse_json_object(line.encode()))
        ]
        if process.returncode or not any(event.get("type") == "change_summary" for event in events):
            errors = "; ".join(
                str(event.get("@message")) for event in events if event.get("@level") == "error"
            )
            raise self._build_error(
                self.repository.plan, process, errors or process.stderr or "it printed no plan"
            )
        changes = (get_mapping(event, "change") for event in events if event.get("type") == "planned_change")
        resources = (
            get_mapping(change, "resource") for change in changes if change.get("action") in _CREATING_ACTIONS
        )
        return {
            resource["addr"]: (resource["resource_type"], resource["resource_name"]) for resource in resources
        }

    def issues(self) -> list[TflintIssue]:
        """Run TFLint in each Terraform folder. `--recursive` would start it in every folder of the checkout."""
        names = files.discover(self.repository.path.absolute()).with_suffixes(".tf")
        folders = sorted({posixpath.dirname(name) or "." for name in names})
        return [issue for folder in folders for issue in self._lint(f"--chdir={folder}")]

    def issues_of_sample(self, folder: Path) -> list[TflintIssue]:
        """Run TFLint on a sample module with mismatched provider declarations. ``folder`` must be empty."""
        (folder / "main.tf").write_text(_SAMPLE, encoding="utf-8")
        return self._lint(f"--chdir={folder}")

    def _lint(self, option: str) -> list[TflintIssue]:
        settings = self.repository.path.absolute() / TFLINT_CONFIG
        config_args = [f"--config={settings}"] if settings.is_file() else []
        process = self.run([*self.repository.tflint, *config_args, "--format=json", option])
        report = parse_json_object(process.stdout.encode()) or {}
        if "issues" not in report or get_list(report, "errors"):
            errors = "; ".join(str(error.get("message")) for error in get_list(report, "errors"))
            raise self._build_error(self.repository.tflint, process, errors or process.stderr)
        return sorted(map(_parse_issue, get_list(report, "issues")))

    def _build_error(self, command: Sequence[str], process: Completed, output: str) -> CannotObserve:
        reason = f"it exited with status {process.returncode}: {output.strip()[-_OUTPUT_TAIL_CHARS:]}"
        return CannotObserve(self._format_command(command), self.workstation.name, reason)

    def _format_command(self, command: Sequence[str]) -> str:
        return f"`{commands.redact_command(command, self.repository.path)}`"


def _parse_issue(raw_issue: JsonObject) -> TflintIssue:
    return TflintIssue(
        get_mapping(raw_issue, "range").get("filename", ""),
        get_mapping(raw_issue, "rule")["name"],
        raw_issue["message"],
    )
