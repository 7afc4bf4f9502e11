"""Render a remote chart whose archive is on this machine, so that its CRDs and references need not be guessed."""

import contextlib
import json
import os
import tempfile
from dataclasses import replace
from pathlib import Path

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading import yamls
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kubernetes import KindScopes, parse_objects
from clusterspec.bootstrap.repository.reading.programs import ProgramRunner
from clusterspec.bootstrap.repository.repository import Repository


def render_archive(repo: Repository, release: HelmRelease) -> HelmRelease:
    """Return the release with its objects, if NAME-VERSION.tgz is in the checkout or in $HELM_REPOSITORY_CACHE."""
    obj, cache = release.object, os.environ.get("HELM_REPOSITORY_CACHE")

    def list_archives() -> dict[str, Path]:
        in_checkout = (repo.root / name for name in repo.files.with_suffixes(".tgz"))
        return {
            file.name: file.absolute()
            for file in (*(Path(cache).glob("*.tgz") if cache else ()), *in_checkout)
        }

    archive = repo.once("archives", list_archives).get(
        f"{known_charts.name_of(release)}-{release.version}.tgz"
    )
    has_other_inputs = obj.get("spec", "postRenderers") or "Secret" in str(obj.get("spec", "valuesFrom"))
    if archive is None or release.local or has_other_inputs:
        return release
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(ProgramRunner(Path(folder))) as runner:
        Path(folder, "values.json").write_text(json.dumps(release.values, default=str), encoding="utf-8")
        options = [
            f"--namespace={release.namespace or 'default'}",
            f"--values={folder}/values.json",
            "--skip-tests",
        ]
        options += ["--include-crds"] if obj.get("spec", "install", "crds") != "Skip" else []
        output = runner.run("helm", [*options, "--", release.release_name, str(archive)])
    documents, errors = yamls.parse_documents(obj.file, output.text)
    if output.error or errors:
        return release
    objects = (
        replace(item, namespace=item.namespace or release.namespace, source=obj.source)
        for item in parse_objects(documents)
    )
    return replace(release, rendered=tuple(map(KindScopes().normalize_namespace, objects)))
