"""The part of ``clusterspec init`` that writes the reference platform's inventory for a checkout."""

import json
import re
import textwrap
from pathlib import Path

from clusterspec.cli.output import Failure
from clusterspec.core import paths, userfiles

_ROOTS_FILE = "staging.pem"
_INFRASTRUCTURE = "terraform/01-infrastructure"
_ROOTS_MANIFEST = "k8s/cert-manager-config/overlays/staging/letsencrypt-staging-ca.yaml"
"""The checkout's own certs/letsencrypt-staging.pem is damaged."""
_CERTIFICATE = re.compile(r"(?ms)^ *-----BEGIN CERTIFICATE-----$.*?-----END CERTIFICATE-----$")
_HEADER = "# The reference platform. inventories/README.md of clusterspec explains every key.\n"


def build_files(checkout: Path, file: Path) -> dict[Path, str]:
    """Return the inventory `file`, and the root certificate of the ACME staging environment. Raises `Failure`."""
    if not (checkout / _INFRASTRUCTURE).is_dir():
        raise Failure(f"{checkout} is not a checkout of the reference platform: it has no {_INFRASTRUCTURE}")
    roots = _read_staging_roots(checkout)
    text = (paths.INVENTORIES / "example-live.toml").read_text(encoding="utf-8")
    text = _HEADER + text[text.index("schema = 1\n") :]
    text = _uncomment(text, "repository|rebuild|acme" if roots else "repository|rebuild")
    checkout = checkout.absolute()
    kubeconfig, talosconfig = (
        checkout / _INFRASTRUCTURE / name for name in ("kubeconfig", "talosconfig.yml")
    )
    access = f"kubeconfig.file = {_quote(kubeconfig)}\ntalosconfig.file = {_quote(talosconfig)}\n"
    replacements = {
        r'"~/cluster"': _quote(checkout),
        r"(?m)^#.*\nkubeconfig\.environment = .*\n": f"# Layer 01 writes these files.\n{access}",
        # A credential's command inherits the caller's $KUBECONFIG, which may be another cluster's.
        r'(?m)(?<=command = \[)(?="sh", "-c")': f'"env", {_quote(f"KUBECONFIG={kubeconfig}")}, ',
    }
    for pattern, replacement in replacements.items():
        text = replacement.join(re.split(pattern, text))
    return {file: text} | ({file.with_name(_ROOTS_FILE): roots} if roots else {})


def list_notes(checkout: Path) -> list[str]:
    """Say what the inventory does not know."""
    notes = ["no cluster was contacted: review the addresses and versions, which are those of the roadmap"]
    if not _read_staging_roots(checkout):
        notes.append(f"missing: [acme.staging], because {checkout / _ROOTS_MANIFEST} has no certificate")
    return notes


def _read_staging_roots(checkout: Path) -> str:
    manifest = checkout / _ROOTS_MANIFEST
    certificates = _CERTIFICATE.findall(userfiles.read_text(manifest)) if manifest.is_file() else []
    return "".join(f"{textwrap.dedent(certificate)}\n" for certificate in certificates)


def _uncomment(text: str, sections: str) -> str:
    """Enable the commented-out tables of these sections, and keep the comments between their keys."""
    return re.sub(
        rf"(?m)^# \[+(?:{sections})\b.*\n(?:#.*\n)*",
        lambda table: re.sub(r"(?m)^# (?=\[|\w+ = )", "", table[0]),
        text,
    )


def _quote(value: Path | str) -> str:
    return json.dumps(str(value), ensure_ascii=False)
