"""What an owner applies for nights in Kubernetes, for the lab."""

import shutil
import subprocess
import sys
from pathlib import Path

from tests.architecture.code import ROOT


def built(folder: Path) -> str:
    """The objects of deploy/kubernetes/example as YAML, with the files that it asks for."""
    shutil.copytree(ROOT / "deploy/kubernetes", folder / "kubernetes")
    example = folder / "kubernetes/example"
    shutil.copy(ROOT / "deploy/rbac/conformance.yaml", example / "rights.yaml")
    for end in ("toml", "pins"):
        shutil.copy(ROOT / f"inventories/lab.{end}", example / f"cluster.{end}")
    (example / "known_hosts").touch()
    kubectl = Path(sys.executable).with_name("kubectl")
    return subprocess.run([kubectl, "kustomize", example], capture_output=True, text=True, check=True).stdout
