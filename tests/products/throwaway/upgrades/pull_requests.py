"""Creates a repository with the applications of some cases, and runs the real command on their pull request."""

from __future__ import annotations

import copy
import html
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from clusterspec.lab.artifacts import pins
from clusterspec.target.programs import conda
from tests.products.throwaway import repositories
from tests.products.throwaway.engine import Engine, start_engine
from tests.products.throwaway.public.internet import _HELM_RELEASE_CRD
from tests.products.throwaway.repositories import run_git
from tests.products.throwaway.suite import Suite, create_suite
from tests.products.throwaway.upgrades import manifests, programs
from tests.products.throwaway.upgrades.cases import Case


@dataclass(frozen=True)
class Outcome:
    """What a run has shown. `summary` is its text for GitHub, and `witnesses` has the output of each case's witness."""

    exit_status: int
    log: str
    summary: str
    seconds: float
    witnesses: Mapping[str, str]

    def get_result(self, name: str) -> str:
        """Return the last cell of an application's row, or ""."""
        row = re.search(rf"^\| {name} \|.*\| (.*) \|$", self.summary, re.MULTILINE)
        return html.unescape(row[1]) if row else ""

    def names_field(self, case: Case) -> bool:
        """Return whether the "Preceding change" of a problem has the case and its expected field."""
        problems = (" ".join(block.split()) for block in self.summary.split("```")[1::2])
        changes = (
            problem.partition("Preceding change:")[2].partition("Next step:")[0] for problem in problems
        )
        return bool(case.names) and any(case.name in change and case.names in change for change in changes)

    def describe(self, case: Case) -> str:
        """Return a case's result, and whether its field is named and its witness agrees."""
        facts = ("field named" * self.names_field(case), "witnessed" * self.is_witnessed(case))
        return "; ".join(filter(None, (f"{case.name}: {self.get_result(case.name)}", *facts)))

    def is_witnessed(self, case: Case) -> bool:
        return case.name in self.witnesses and bool(re.search(case.shows, self.witnesses[case.name]))


@contextmanager
def start_workstation() -> Iterator[Engine]:
    """Start an engine whose nodes have the images of all cases."""
    with tempfile.TemporaryDirectory() as folder, start_engine(Path(folder), programs.build_seed()) as engine:
        (engine.folder / "bin/helm").symlink_to(conda.programs("helm") / "helm")
        yield engine


def create_pull_request(
    engine: Engine, checkout: Path, cases: Sequence[Case], *, features: bool = True
) -> Suite:
    """Commit the applications to `main`, and their edits to a branch. The cases must have the same controller."""
    _create_platform(checkout, cases)
    files = {case: build_files(case) for case in cases}
    for case in cases:
        write_files(checkout, case, files[case])
    suite = create_suite(engine, checkout)
    for case in cases if features else ():
        write_files(checkout, case, {"features/NAME.feature": case.feature})
        if case.feature == manifests.GITEA_FEATURE:
            with (checkout / "inventory.toml").open("a") as inventory:
                inventory.write(manifests.GITEA_USER.replace("NAME", case.name))
    run_git(checkout, "add", "--all")
    run_git(checkout, "commit", "--quiet", "--message=Add the applications")
    run_git(checkout, "switch", "--quiet", "--create", "update")
    for case in cases:
        edited = files[case]
        for old, new in case.edits.items():
            assert any(old in text for text in edited.values()), (case.name, old)
            edited = {name: text.replace(old, new) for name, text in edited.items()}
        write_files(checkout, case, edited)
    run_git(checkout, "commit", "--quiet", "--all", "--message=Update the applications")
    return suite


def _create_platform(checkout: Path, cases: Sequence[Case]) -> None:
    has_charts = any(case.values for case in cases)
    if cases[0].controller == "argocd":
        repositories.create_argocd_checkout(checkout)
        file = checkout / "bootstrap/argocd.yaml"
        file.write_text(
            file.read_text().replace("/argocd:", "/argocd-with-helm:" if has_charts else "/argocd:")
        )
        return
    repositories.create_flux_checkout(checkout, "sso", "operations", "homepage")
    if has_charts:
        file = checkout / "clusters/prod/flux-system/gotk-components.yaml"
        objects = yaml.load_all(file.read_text(), yaml.CSafeLoader)
        model = copy.deepcopy(
            [item for item in objects if item["metadata"]["name"] == "kustomize-controller"]
        )
        (container,) = model[-1]["spec"]["template"]["spec"]["containers"]
        version = pins.load().module("helm-controller-stand-in").version
        container |= {"image": f"clusterspec.lab/helm-controller-stand-in:{version}", "args": []}
        del container["readinessProbe"]
        helm = yaml.dump_all(model).replace("kustomize-controller", "helm-controller")
        file.write_text(f"{file.read_text()}---\n{_HELM_RELEASE_CRD}---\n{helm}")


def build_files(case: Case) -> dict[str, str]:
    """Return the files of a case's application before the pull request."""
    files = {"apps/NAME/NAME.yaml": case.manifests}
    if case.values:
        chart = "apiVersion: v2\nname: NAME\nversion: 1.0.0\n"
        files = {"charts/NAME/Chart.yaml": chart, "charts/NAME/templates/all.yaml": case.manifests}
    if case.controller == "argocd":
        source = f"charts/NAME, helm: {{valuesObject: {case.values}}}" if case.values else "apps/NAME"
        return files | {"applications/NAME.yaml": manifests.APPLICATION.replace("SOURCE", source)}
    if case.values:
        files["apps/NAME/NAME.yaml"] = manifests.HELM_RELEASE.replace("VALUES", case.values)
    return files | {
        "clusters/prod/NAME.yaml": manifests.KUSTOMIZATION,
        "apps/NAME/namespace.yaml": "apiVersion: v1\nkind: Namespace\nmetadata: {name: NAME}\n",
        "apps/NAME/kustomization.yaml": "namespace: NAME\nresources: [namespace.yaml, NAME.yaml]\n",
    }


def write_files(checkout: Path, case: Case, files: Mapping[str, str]) -> None:
    """Write these files with the name of the case."""
    for name, text in files.items():
        file = checkout / name.replace("NAME", case.name)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text.replace("NAME", case.name))


def run_pytest(suite: Suite, *options: str, witnessed: Sequence[Case] = ()) -> Outcome:
    """Run `pytest -m bootstrap --target=throwaway`. The cluster is kept until the witnesses have seen it."""
    summary, started = suite.log_file.with_suffix(".md"), time.monotonic()
    summary.write_text("")
    argv = [sys.executable, "-m", "pytest", "-m", "bootstrap", "--target=throwaway", *options]
    command = suite.engine.build_command(*argv, *["--keep"][: len(witnessed)], GITHUB_STEP_SUMMARY=summary)
    with suite.log_file.open("wb") as output:
        process = subprocess.run(command, cwd=suite.checkout, stdout=output, stderr=output, check=False)
    seconds, log, witnesses = time.monotonic() - started, suite.log_file.read_text(), {}
    if kept := re.search(r"(export KUBECONFIG=\S+)\n.*to delete it: (.*)", log):
        for case in witnessed:
            witness = case.witness.replace("kubectl", "kubectl --namespace=NAME").replace("NAME", case.name)
            witnesses[case.name] = suite.engine.run("sh", "-c", f"{kept[1]}; {witness} 2>&1; true")
        suite.engine.run("sh", "-c", kept[2])
    return Outcome(process.returncode, log, summary.read_text(), seconds, witnesses)
