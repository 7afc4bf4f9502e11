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
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import yaml

from clusterspec._throwaway import watching
from clusterspec._throwaway.verdict import Verdict
from clusterspec._throwaway.workspace import Workspace
from clusterspec.findings.ref import Ref
from clusterspec.inventory._throwaway import Throwaway
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from tests.products.throwaway import images
from tests.products.throwaway.cases import Case, select_half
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


def _list_roots(case: Case) -> Iterator[dict[str, Any]]:
    yield {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": case.name}}
    source = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
    for name in case.manifests:
        spec = {"interval": "1h", "path": f"./cases/{case.name}/{name}", "prune": True, "wait": True}
        yield {
            "apiVersion": "kustomize.toolkit.fluxcd.io/v1",
            "kind": "Kustomization",
            "metadata": {"namespace": case.name, "name": name},
            "spec": {**spec, "targetNamespace": case.name, "sourceRef": source, **case.specs.get(name, {})},
        }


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
        for case in cases:
            for name, manifests in case.manifests.items():
                (checkout / "cases" / case.name / name).mkdir(parents=True)
                (checkout / "cases" / case.name / name / "objects.yaml").write_text(
                    yaml.safe_dump_all(manifests)
                )
        roots.write_text(yaml.safe_dump_all(root for case in cases for root in _list_roots(case)))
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
    parser.add_argument("halves", nargs="+", type=int, choices=(0, 1), help="0 was used for development")
    parser.add_argument("--deadline", type=float, default=900.0, help="throwaway.deadline, in seconds")
    parser.add_argument("--kubeconfig", type=Path, help=argparse.SUPPRESS)  # set inside the engine's network
    arguments = parser.parse_args()
    cases = [case for half in arguments.halves for case in select_half(half)]
    if arguments.kubeconfig is None:
        _run_cluster(cases)
        return
    with ThreadPoolExecutor(len(cases)) as pool:
        results = [
            *pool.map(lambda case: _evaluate_case(case, arguments.kubeconfig, arguments.deadline), cases)
        ]
    for label, is_broken in (("healthy and green", False), ("broken and red, with the cause first", True)):
        group = [
            result for case, result in zip(cases, results, strict=True) if bool(case.headline) == is_broken
        ]
        sys.stdout.write(f"{label}: {sum(group)} of {len(group)}\n")


if __name__ == "__main__":
    main()
