"""Measure the verdict of a throwaway run on healthy but awkward applications, and on broken ones.

All cases run side by side in one kind cluster. Each has its own watcher, which sees only the case's namespace, so that
one case's progress or failure neither extends nor ends the wait for another. Needs root.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import re
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import yaml

from clusterspec.bootstrap.throwaway.verdicts import watching
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.inventory.throwaway import Throwaway
from tests.products.throwaway import images
from tests.products.throwaway.cases import REPORTED, SECOND_ROUND, Case, add_case, select_half
from tests.products.throwaway.engine import start_engine
from tests.products.throwaway.repositories import create_flux_checkout
from tests.products.throwaway.suite import create_suite


class NamespaceView:
    """An `Api` whose lists have only the objects of one namespace. All views share each response for one poll."""

    _responses: dict[str, tuple[float, list[Any]]] = {}  # noqa: RUF012
    _lock = threading.Lock()
    burst = contextlib.nullcontext()

    def __init__(self, api: Api, namespace: str) -> None:
        self._api, self._namespace = api, namespace

    def __getattr__(self, name: str) -> Any:
        return getattr(self._api, name)

    def list(self, what: str, path: str, **options: Any) -> list[Any]:
        """Return the namespace's objects and the cluster-scoped ones."""
        with self._lock:
            key = f"{path} {options}"
            if time.monotonic() - self._responses.get(key, (0.0,))[0] > watching.POLL_SECONDS:
                self._responses[key] = time.monotonic(), self._api.list(what, path, **options)
            items = self._responses[key][1]
        return [
            item for item in items if item["metadata"].get("namespace", self._namespace) == self._namespace
        ]


def _evaluate_case(case: Case, kubeconfig: Path, deadline: float) -> bool:
    """Do what a run does after it has applied the root objects. Print the result, and return whether it is right."""
    api: Any = NamespaceView(Api(kubeconfig, LocalVantage("the workstation"), recorded=False), case.name)
    with tempfile.TemporaryDirectory() as folder:
        verdict, started = Verdict(Workspace(Path(folder)), Throwaway(deadline=deadline)), time.monotonic()
        owners = {
            f"{item['kind']} {case.name}/{item['metadata']['name']}": f"Kustomization {case.name}/{name}"
            for name, items in case.manifests.items()
            for item in items
        }
        verdict.workspace.owners_file.write_text(json.dumps(owners))
        result = verdict.create_watcher(api, lambda _: None).wait(
            [Ref("Kustomization", case.name, name) for name in case.manifests]
        )
        findings = verdict.record_result(api, result) if result.why else verdict.watch_containers(api)
    headline = next((str(finding) for finding in findings if not finding.warning), result.why)
    is_right = bool(re.search(case.headline, headline)) if case.headline else not headline
    details = "".join(
        f"\n      {finding.level}: {finding} {[*map(str, finding.evidence)][-1:]}" for finding in findings
    )
    seconds, colour = time.monotonic() - started, "red" if headline else "green"
    sys.stdout.write(
        f"{'right' if is_right else 'WRONG'} {case.name}: {colour} after {seconds:.0f} s {result.why}{details}\n"
    )
    sys.stdout.flush()
    return is_right


def _run_cluster(cases: list[Case]) -> None:
    with tempfile.TemporaryDirectory() as folder, start_engine(Path(folder), images.build_seed()) as engine:
        checkout = create_flux_checkout(
            Path(folder, "checkout"), "infrastructure", "sso", "operations", "homepage"
        )
        components = checkout / "clusters/prod/flux-system/gotk-components.yaml"
        # Each case must have workers of its own.
        components.write_text(components.read_text().replace("--concurrent=10", "--concurrent=80"))
        suite, roots = create_suite(engine, checkout), Path(folder, "roots.yaml")
        roots.write_text(yaml.safe_dump_all([root for case in cases for root in add_case(checkout, case)]))
        log = suite.run_bootstrap("--keep", "-k", "from_scratch_succeeds").log
        if not (kept := re.search(r"export KUBECONFIG=(\S+)", log)):
            raise SystemExit(log)
        engine.run("kubectl", "apply", f"--filename={roots}", KUBECONFIG=kept[1])
        argv = (sys.executable, "-m", "bench.verdicts", *sys.argv[1:], f"--kubeconfig={kept[1]}")
        subprocess.run(engine.build_command(*argv), check=False)
        engine.run("sh", "-c", *re.findall(r"to delete it: (.*)", log))


def main() -> None:
    """Print the result of each case, and the totals."""
    parser = argparse.ArgumentParser(description=__doc__)
    groups = {
        "development": select_half(0),
        "blind": select_half(1),
        "second": SECOND_ROUND,
        "reported": REPORTED,
    }
    parser.add_argument("groups", nargs="+", choices=groups)
    parser.add_argument("--deadline", type=float, default=900.0, help="throwaway.deadline, in seconds")
    parser.add_argument("--kubeconfig", type=Path, help=argparse.SUPPRESS)  # set inside the engine's network
    arguments = parser.parse_args()
    cases = [case for name in arguments.groups for case in groups[name]]
    if arguments.kubeconfig is None:
        _run_cluster(cases)
        return
    with ThreadPoolExecutor(len(cases)) as pool:
        results = [
            *pool.map(lambda case: _evaluate_case(case, arguments.kubeconfig, arguments.deadline), cases)
        ]
    right = {case.name for case, is_right in zip(cases, results, strict=True) if is_right}
    for name in arguments.groups:
        for label, is_broken in (
            ("healthy and green", False),
            ("broken and red, with the cause first", True),
        ):
            group = {case.name for case in groups[name] if bool(case.headline) == is_broken}
            sys.stdout.write(f"{name}, {label}: {len(group & right)} of {len(group)}\n")


if __name__ == "__main__":
    main()
