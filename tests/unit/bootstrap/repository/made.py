"""Small repositories, made from a dictionary of files."""

import textwrap
from collections.abc import Mapping
from pathlib import Path

from clusterspec.bootstrap.repository import baseline, checking, listing, waivers
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.repository import Repository


def write(root: Path, files: Mapping[str, str]) -> Path:
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(textwrap.dedent(text).lstrip("\n"), encoding="utf-8")
    return root


def repository(root: Path, files: Mapping[str, str]) -> Repository:
    return read(write(root, files))


def flux(name: str, path: str, more: str = "", namespace: str = "flux-system") -> str:
    """A Flux Kustomization; ``more`` are further lines of its spec, indented by two."""
    return (
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n"
        f"metadata:\n  name: {name}\n  namespace: {namespace}\n"
        f"spec:\n  interval: 10m\n  path: {path}\n  prune: true\n"
        "  sourceRef:\n    kind: GitRepository\n    name: flux-system\n" + more
    )


SYNC = """apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: flux-system
  namespace: flux-system
spec:
  interval: 1m
  url: ssh://git@git.example/owner/cluster.git
---
""" + flux("flux-system", "./k8s")


def resources(*names: str) -> str:
    """A kustomization that lists these."""
    return "resources:\n" + "".join(f"  - {name}\n" for name in names)


def config_map(name: str, namespace: str = "default", data: str = "key: value") -> str:
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\n  namespace: {namespace}\ndata:\n  {data}\n"


def deployment(name="web", image="example/web:1.0.0", more=""):
    """A Deployment with its image in line 11; ``more`` are further lines of its container, indented by ten."""
    return (
        f"apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: {name}\n  namespace: default\n"
        f"spec:\n  template:\n    spec:\n      containers:\n        - name: app\n          image: {image}\n{more}"
    )


def secret(data="password: hunter2-4711", name="login"):
    return f"apiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\n  namespace: default\nstringData:\n  {data}\n"


def application(source, name="web"):
    """An Application of Argo CD; ``source`` is in flow style, in line 7."""
    return (
        f"apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata:\n  name: {name}\n  namespace: argocd\n"
        f"spec:\n  source: {{{source}}}\n  destination: {{namespace: apps}}\n"
    )


def with_flux(files, spec=""):
    """The files, and a cluster whose Kustomization "apps" applies the folder ``apps``."""
    return {"k8s/flux-system/gotk-sync.yaml": SYNC, "k8s/apps.yaml": flux("apps", "./apps", spec), **files}


def checked(root, files):
    """The audit of a repository by its own settings."""
    terms = checking.load_audit_config(
        write(root, files), root / waivers.WAIVERS_FILE_NAME, root / baseline.FILE_NAME
    )
    return terms.run_audit(terms.read())


def listed(audit):
    """The findings as "file:line rule", with "?" after those that are not judged."""
    return [
        f"{each.file}:{each.line} {each.rule}{'?' * (each.level == 'unknown')}"
        for each in listing.list_findings(audit)
        if not each.waived
    ]


def unknown(audit):
    return {slug for slug, each in audit.judgements.items() if each.verdict.value == "unknown"}
