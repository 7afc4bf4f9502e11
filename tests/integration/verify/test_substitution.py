"""`verify` waits until a Kustomization has read a Secret in `substituteFrom`, whose write time is only estimated."""

import pytest
import yaml

from tests.integration.verify.test_helm import format_time
from tests.unit.verify.story import Repository, flux, shop, verified

WRITER = (30, 30, 29.5)
"""The writer's reconciliation runs from second 0 to 30, most of it in health checks."""


def build_cluster(repository, domain, writer, reader, replicas=1):
    """Commit the manifests. A history entry has the first end, the last end and the duration."""
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shared"}}
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "notes"}}
    commit = repository.commit(
        {
            "apps/secret.yaml": yaml.safe_dump(secret | {"stringData": {"DOMAIN": domain}}),
            "notes/notes.yaml": yaml.safe_dump(
                settings | {"data": {"host": "notes.${DOMAIN}", "replicas": str(replicas)}}
            ),
        }
    )
    site = shop(revision=commit)
    flux(site, commit, name="notes", postBuild={"substituteFrom": [{"kind": "Secret", "name": "shared"}]})
    site.item("GitRepository")["status"]["artifact"]["lastUpdateTime"] = format_time(0)
    kustomizations = [item for item in site.items if item["kind"] == "Kustomization"]
    for kustomization, (first, last, seconds) in zip(kustomizations, (writer, reader), strict=True):
        kustomization["status"]["conditions"][0]["lastTransitionTime"] = format_time(last)
        kustomization["status"]["history"] = [
            {
                "firstReconciled": format_time(first),
                "lastReconciled": format_time(last),
                "lastReconciledDuration": f"{seconds}s",
                "metadata": {"revision": f"main@sha1:{commit}"},
            }
        ]
    kustomizations[0]["status"]["inventory"] = {"entries": [{"id": "shop_shared__Secret"}]}
    return site, commit


@pytest.mark.parametrize(
    ("writer", "reader", "replicas", "colour"),
    [
        (WRITER, (5, 5, 0.3), 1, "green"),
        ((30, 90, 0.2), (5, 5, 0.3), 1, "green"),
        (WRITER, (-900, 5, 0.3), 1, "unknown"),
        (WRITER, (5, 5, 0.3), 2, "unknown"),
        (WRITER, (5, 40, 0.3), 2, "green"),
        ((30, 30, 2), (5, 5, 0.3), 1, "unknown"),
    ],
    ids=[
        "changed during the writer's health checks",
        "the writer has reconciled again",
        "nothing changed",
        "its own files explain the change",
        "reconciled after the writer",
        "changed before the writer began",
    ],
)
def test_a_substituted_secret_counts_as_read_even_before_its_kustomization_has_finished(
    writer, reader, replicas, colour, tmp_path
):
    repository, earlier = Repository(tmp_path), (-900, -900, 1)
    old, _ = build_cluster(repository, "one", earlier, earlier)
    new, commit = build_cluster(repository, "two", writer, reader, replicas)
    result, _ = verified(old, {0: new}, tmp_path, revision=commit, timeout=6)
    assert result.colour == colour
    assert ("has not read the new values of Secret shop/shared" in result.summary) == (colour == "unknown")
