"""`verify` waits for affected HelmReleases. The statuses follow the source of helm-controller."""

from datetime import UTC, datetime, timedelta

import pytest
import yaml

from tests.apiserver.objects import READY
from tests.apiserver.site import ended, said
from tests.unit.verify.story import APPLIED_BY, Repository, shop, verified

RELEASED_BY = {"helm.toolkit.fluxcd.io/name": "notes", "helm.toolkit.fluxcd.io/namespace": "shop"}
START = datetime.now(UTC) + timedelta(days=1)
"""The commit is fetched at this time, which is after the baseline run."""


def format_time(seconds):
    return f"{START + timedelta(seconds=seconds):%FT%TZ}"


def build_cluster(
    repository,
    *,
    secret="one",
    producer=None,
    tag=1,
    released=(-900, "old"),
    ready="True",
    history=((-900, -900, 1),),
    pod=READY,
    **status,
):
    """Commit the manifests. `history` has the first end, last end and duration of the Kustomization's entries."""
    site = shop(pod)
    for item in site.items:
        if item["kind"] == "Deployment":
            item["metadata"]["labels"] = RELEASED_BY
    spec = {
        "chartRef": {"kind": "OCIRepository", "name": "notes"},
        "values": {"tag": tag},
        "valuesFrom": [{"kind": "Secret", "name": "values"}],
    }
    release = site.add("HelmRelease", "notes", metadata={"labels": APPLIED_BY}, spec=spec)
    values = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "values"},
        "stringData": {"values.yaml": secret},
    }
    if producer:
        values = site.add("ExternalSecret", "notes", metadata={"labels": APPLIED_BY}, spec=producer)
    commit = repository.commit(
        {"apps/release.yaml": yaml.safe_dump(release), "apps/values.yaml": yaml.safe_dump(values)}
    )
    values["metadata"]["managedFields"] = [
        {
            "manager": "kustomize-controller",
            "time": format_time(history[0][0] if history else 0),
            "fieldsV1": {"f:spec": {}},
        }
    ]
    values["status"] = said("Ready", "True")
    entry = {
        "version": 1,
        "status": "deployed",
        "lastDeployed": format_time(released[0]),
        "configDigest": released[1],
    }
    release["status"] = {**said("Ready", ready, "Progressing", since=1), "history": [entry], **status}
    revision = f"main@sha1:{commit}"
    site.item("GitRepository")["status"]["artifact"] = {
        "revision": revision,
        "lastUpdateTime": format_time(0),
    }
    site.item("Kustomization")["status"] |= {
        "lastAppliedRevision": revision,
        "lastAttemptedRevision": revision,
        "inventory": {"entries": [] if producer else [{"id": "shop_values__Secret"}]},
        "history": [
            {
                "firstReconciled": format_time(first),
                "lastReconciled": format_time(last),
                "lastReconciledDuration": f"{seconds}s",
                "metadata": {"revision": revision},
            }
            for first, last, seconds in history
        ],
    }
    return site, commit


def verify_commit(folder, before, after, timeout=6):
    repository = Repository(folder)
    (old, _), (new, commit) = build_cluster(repository, **before), build_cluster(repository, **after)
    return verified(old, {0: new}, folder, revision=commit, timeout=timeout)


def test_an_old_failure_does_not_end_the_wait_for_an_upgrade(tmp_path):
    result, seconds = verify_commit(tmp_path, {}, {"tag": 2, "ready": "Unknown"}, 40)
    assert (result.colour, result.pending, seconds) == (
        "unknown",
        ("HelmRelease shop/notes: it is being released",),
        40,
    )


def test_a_new_failure_ends_the_wait_for_an_upgrade(tmp_path):
    result, seconds = verify_commit(tmp_path, {}, {"tag": 2, "ready": "Unknown", "pod": ended()}, 120)
    assert (result.colour, seconds < 120) == ("red", True)


def test_a_stuck_release_that_the_commit_does_not_affect_is_not_awaited(tmp_path):
    assert verify_commit(tmp_path, {"ready": "Unknown"}, {"ready": "Unknown"}, 40)[0].colour == "green"


@pytest.mark.parametrize(
    "history",
    [[(30, 30, 29.5)], [(30, 90, 0.2)], [(-2000, 30, 29.5), (-900, -60, 1)], []],
    ids=["health checks", "reconciled again", "revert", "no history"],
)
@pytest.mark.parametrize(("released", "colour"), [((2, "new"), "green"), ((-900, "old"), "unknown")])
def test_a_helm_upgrade_counts_even_if_it_finished_before_the_reconciliation_ended(
    history, released, colour, tmp_path
):
    after = {"secret": "two", "tag": 2, "history": history, "released": released}
    assert verify_commit(tmp_path, {}, after)[0].colour == colour


@pytest.mark.parametrize(
    ("after", "colour"),
    [
        ({"released": (2, "old")}, "unknown"),
        ({"released": (-20, "new")}, "green"),
        ({"released": (-20, "new"), "tag": 2}, "unknown"),
        ({"lastHandledReconcileAt": format_time(40)}, "green"),
    ],
    ids=["old values", "earlier reconciliation", "only inline values", "equal values"],
)
def test_config_digest_decides_whether_a_release_has_the_new_values(after, colour, tmp_path):
    assert (
        verify_commit(tmp_path, {}, {"secret": "two", "history": [(30, 30, 29.5)], **after})[0].colour
        == colour
    )


def build_producer(values="one", other="one", interval="1h"):
    return {
        "refreshInterval": interval,
        "target": {"name": "values", "template": {"data": {"values.yaml": values, "other": other}}},
    }


@pytest.mark.parametrize(
    ("edit", "released", "colour"),
    [
        ({"values": "two"}, (-900, "old"), "unknown"),
        ({"values": "two"}, (5, "old"), "unknown"),
        ({"values": "two"}, (5, "new"), "green"),
        ({"other": "two"}, (-900, "old"), "green"),
        ({"interval": "2h"}, (-900, "old"), "green"),
    ],
)
def test_verify_waits_for_a_release_with_the_new_values_of_an_external_secret(
    edit, released, colour, tmp_path
):
    after = {"producer": build_producer(**edit), "released": released, "history": [(1, 1, 1)]}
    result, _ = verify_commit(tmp_path, {"producer": build_producer()}, after)
    assert result.colour == colour
    assert ("no release with the new values of Secret shop/values" in result.summary) == (colour == "unknown")
