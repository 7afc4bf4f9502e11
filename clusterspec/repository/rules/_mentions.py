"""Search scripts, documents and playbooks for instructions that create an object."""

from __future__ import annotations

import re
from collections.abc import Iterator

from clusterspec.repository.reading import charts, limits
from clusterspec.repository.reading.paths import within
from clusterspec.repository.repository import Repository

_NO_TEXT = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".svg", ".pdf", ".tgz", ".gz", ".zip", ".lock")
_HELM = re.compile(r"helm (?:install|upgrade)|helm_release|core\.helm|^releases:", re.MULTILINE)
_SHORT_KINDS = {"ConfigMap": "cm|config_map", "Namespace": "ns", "PersistentVolumeClaim": "pvc|volume_claim"}


def of(repo: Repository, kind: str, name: str) -> Iterator[str]:
    """Yield the files that mention creating an object."""
    named = rf"(?<![\w-]){re.escape(name)}(?![\w-])"
    words = "|".join(filter(None, (re.escape(kind), _SHORT_KINDS.get(kind))))
    made = rf"(?:create\W+|kind\W+|kubernetes_\w*?)(?:{words})(?:\b|_v1).{{0,200}}?{named}"
    if kind == "Namespace":
        made += rf"|create.?namespace.{{0,300}}?{named}|{named}.{{0,300}}?create.?namespace"
    # Secrets are created in too many ways to list, so any mention of the name counts.
    pattern = re.compile(named if kind == "Secret" else made, re.DOTALL | re.IGNORECASE)
    texts = repo.once("other texts", lambda: _other_texts(repo))
    return (file for file, text in texts.items() if name in text and pattern.search(text))


def of_charts(repo: Repository, namespace: str) -> Iterator[str]:
    """The files that install a chart into a namespace: by Helm itself, a helmfile, Ansible or Terraform."""
    into = re.compile(rf"(?:\s-n|namespace)\W{{1,20}}{re.escape(namespace)}(?![\w-])")
    texts = repo.once("other texts", lambda: _other_texts(repo))
    return (file for file, text in texts.items() if namespace and _HELM.search(text) and into.search(text))


def installing(repo: Repository, chart: str) -> Iterator[str]:
    """Yield the files that install a chart with the Helm CLI. ``chart`` is a regex for its name."""
    command = rf"helm\s+(?:install|upgrade|template)(?:\\\n|[^\n]){{0,400}}?[\s/](?:{chart})(?![\w-])"
    return saying(repo, re.compile(command))


def saying(repo: Repository, pattern: re.Pattern[str]) -> Iterator[str]:
    """Yield the non-manifest files that match a pattern."""
    texts = repo.once("other texts", lambda: _other_texts(repo))
    return (file for file, text in texts.items() if pattern.search(text))


def _other_texts(repo: Repository) -> dict[str, str]:
    manifests = {one.file for one in repo.written} | {
        layer.at().file for release in repo.releases for layer in release.layers
    }
    own_charts = [folder for folder in charts.folders(repo.files.names) if folder]
    return {
        file: repo.files.begin(file, limits.LARGEST_SOURCE)
        for file in repo.files.names
        if file not in manifests
        and not file.endswith((*_NO_TEXT, "kustomization.yaml"))
        and not file.startswith("clusterspec-")
        and (file.endswith(".md") or not any(within(file, folder) for folder in own_charts))
    }
