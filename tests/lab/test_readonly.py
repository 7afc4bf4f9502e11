"""`-m readonly` works with the roles of deploy/rbac/readonly.yaml alone, and the API servers log that it only reads."""

import json
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import tomli_w
import yaml

from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.units.layer_01_infrastructure.apiserver import AUDIT_LOG
from clusterspec.probes.vantage import Completed
from clusterspec.reports.rbac import SERVICE_ACCOUNT
from clusterspec.runner.collection import pins
from clusterspec.target.inventory import load
from clusterspec.target.target import Target
from tests.shared_lab import INVENTORY, ROOT, Kept

MANIFEST = ROOT / "deploy/rbac/readonly.yaml"
READING = {"get", "list", "watch"}


def kubectl(target: Target, *words: object) -> str:
    """Run kubectl as the administrator."""
    command = ("kubectl", f"--kubeconfig={target.kubeconfig}", *map(str, words))
    done: Completed = target.vantages["workstation"].run(command, timeout=60.0)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.fixture
def restricted(kept: Kept) -> Iterator[Path]:
    """An inventory whose kubeconfig has only the roles of the manifest."""
    target = kept.target()
    kubeconfig, inventory = kept.folder / "restricted.kubeconfig", kept.folder / "restricted.toml"
    kubectl(target, "apply", "-f", MANIFEST)
    try:
        token = kubectl(
            target, "create", "token", SERVICE_ACCOUNT, f"--namespace={SERVICE_ACCOUNT}", "--duration=1h"
        ).strip()
        access: dict[str, Any] = yaml.safe_load(target.kubeconfig.read_text())
        for each in access["users"]:
            each["user"] = {"token": token}
        kubeconfig.write_text(yaml.safe_dump(access))
        data = tomllib.loads(kept.inventory.read_text())
        data["credentials"][data["cluster"]["kubeconfig"]] = {"file": str(kubeconfig)}
        inventory.write_text(tomli_w.dumps(data))
        yield inventory
    finally:
        kubeconfig.unlink(missing_ok=True)
        kubectl(target, "delete", "-f", MANIFEST, "--ignore-not-found")


def logged(kept: Kept) -> dict[str, dict[str, Any]]:
    """The requests of the service account that the API servers have logged, by ID."""
    log = Path(AUDIT_LOG)
    files = (LABS_DIR / kept.lab / "hosts").glob(f"*/root{log.with_name(f'{log.stem}*{log.suffix}')}")
    events = (json.loads(line) for file in files for line in file.read_text().splitlines())
    return {event["auditID"]: event for event in events}


def test_readonly_scenarios_send_no_write_requests_and_read_only_listed_secrets(
    kept: Kept, restricted: Path
) -> None:
    before = logged(kept).keys()
    done = kept.specification("-m", "readonly", inventory=restricted, workers=3)
    events = [event for name, event in logged(kept).items() if name not in before]
    assert set(done.verdicts.values()) == {"pass", "unsupported"}, done.end
    # Beyond what this lab lacks, this operator has a token instead of a certificate, and has accepted no settings.
    pinned = pins.parse(INVENTORY.with_suffix(pins.SUFFIX).read_text())
    unsupported = {name for name, one in done.verdicts.items() if one == "unsupported"}
    lacking = {name for name in unsupported if pinned[name].expected != "unsupported"}
    # The role may not read the Secrets of workloads and backups.
    assert "moved-pods-start" in lacking
    assert lacking - {"moved-pods-start", "backups-work"} == {
        "cluster-certificates-valid[the operator's kubeconfig]",
        "rbac-as-accepted",
        "nothing-lost",
    }
    # The log has what the run did.
    assert ("list", "nodes") in {
        (event["verb"], event.get("objectRef", {}).get("resource")) for event in events
    }
    assert [event["requestURI"] for event in events if event["verb"] not in READING] == []
    known = {
        (each.kubernetes_secret.namespace, each.kubernetes_secret.name)
        for each in load(restricted).credentials.values()
        if each.kubernetes_secret
    }
    read = {
        (event["objectRef"].get("namespace"), event["objectRef"].get("name"))
        for event in events
        if event.get("objectRef", {}).get("resource") == "secrets"
        # The scenarios of health ask for the names of all Secrets, which this role refuses.
        and event.get("responseStatus", {}).get("code") != 403
    }
    assert read <= known
