"""Tests that start programs; the related unit tests are in tests/unit/verify/test_origin.py."""

import copy

import pytest
import yaml

from clusterspec.reports.record.model import Cause
from clusterspec.verify import changes
from clusterspec.verify.changes.origin import trace_finding
from tests.unit.verify.story import APPLIED_BY, Repository, shop, taken

WEB = "Deployment shop/web"


def pod(objects):
    return objects["web"]["spec"]["template"]["spec"]


def app(objects):
    return pod(objects)["containers"][0]


def written(secret, time="2026-01-02T00:00:00Z"):
    secret["data"] = {"value": time}
    secret["metadata"]["managedFields"] = [{"manager": "flux", "time": time, "fieldsV1": {"f:data": {}}}]
    return secret


EDITS = {
    "image": lambda objects: app(objects).update(image="example.org/app:2"),
    "command": lambda objects: app(objects).update(command=["serve", "--fast"]),
    "command again": lambda objects: app(objects).update(command=["listen"]),
    "limit": lambda objects: app(objects)["resources"]["limits"].update(cpu="100m"),
    "more memory": lambda objects: app(objects)["resources"]["limits"].update(memory="1Gi"),
    "less memory": lambda objects: app(objects)["resources"]["limits"].update(memory="8Mi"),
    "replicas": lambda objects: objects["web"]["spec"].update(replicas=3),
    "option": lambda objects: app(objects).update(args=["--fast"]),
    "probe": lambda objects: app(objects).update(readinessProbe={"tcpSocket": {"port": 9090}}),
    "init": lambda objects: pod(objects).update(initContainers=[{"name": "migrate", "image": "tool:1"}]),
    "password": lambda objects: written(objects["password"]),
    "registry": lambda objects: written(objects["registry"]),
    "label": lambda objects: objects["web"]["metadata"]["labels"].update(team="shop"),
    "setting": lambda objects: objects["settings"]["data"].update(mode="fast"),
    "key": lambda objects: objects["settings"]["data"].pop("colour"),
}


def origin_of(cause, edits, folder, **of_flux):
    """Return the origin after a commit for each edit."""
    repository, site = Repository(folder), shop(legacy=False)
    web = site.item("Deployment")
    app({"web": web})["envFrom"] = [
        {"configMapRef": {"name": "settings"}},
        {"secretRef": {"name": "password"}},
    ]
    app({"web": web})["resources"] = {"limits": {"memory": "64Mi"}}
    pod({"web": web})["imagePullSecrets"] = [{"name": "registry"}]
    secrets = {
        name: written(site.add("Secret", name, metadata={"labels": APPLIED_BY}), "2026-01-01T00:00:00Z")
        for name in ("password", "registry")
    }
    settings = site.add(
        "ConfigMap", "settings", metadata={"labels": APPLIED_BY}, data={"colour": "red", "mode": "slow"}
    )
    objects = copy.deepcopy({"web": web, "settings": settings, **secrets})

    def commit(title):
        return repository.commit(
            {f"apps/{name}.yaml": yaml.safe_dump(item) for name, item in objects.items()}, title
        )

    def fingerprint(revision, live, **more):
        at_revision = shop(revision=revision, legacy=False, **more)
        at_revision.items = [
            *(item for item in at_revision.items if item["kind"] != "Deployment"),
            *live.values(),
        ]
        return taken(at_revision)[1]

    first, untouched = commit("first"), copy.deepcopy(objects)
    for edit in edits:
        EDITS[edit](objects)
        last = commit(edit)
    after = (
        fingerprint(last, untouched, applied=first, attempted=last) if of_flux else fingerprint(last, objects)
    )
    return trace_finding(fingerprint(first, untouched), after, cause, changes.Checkout(folder))


@pytest.mark.parametrize(
    ("cause", "edits", "commit", "candidates"),
    [
        (Cause(WEB, "ImagePullBackOff"), ["limit", "image", "setting"], "image", ["image"]),
        (Cause(WEB, "CrashLoopBackOff"), ["label", "command"], "command", ["command"]),
        (Cause(WEB, "CrashLoopBackOff"), ["command", "command again"], "command again", ["command again"]),
        (Cause(WEB, "CrashLoopBackOff"), ["command", "setting"], None, ["command", "setting"]),
        (Cause(WEB, "CrashLoopBackOff"), ["limit", "image"], None, ["image", "limit"]),
        (Cause(WEB, "InvalidImageName"), ["image", "registry"], "image", ["image"]),
        (Cause(WEB, "ImagePullBackOff"), ["image", "password"], "image", ["image"]),
        (Cause(WEB, "ImagePullBackOff"), ["image", "registry"], None, ["image", "registry"]),
        (Cause(WEB, "OOMKilled", "its limit is 1Gi"), ["image", "more memory"], "image", ["image"]),
        (Cause(WEB, "OOMKilled"), ["image", "less memory"], None, ["image", "less memory"]),
        (Cause(WEB, "CrashLoopBackOff"), ["command", "replicas"], "command", ["command"]),
        (Cause(WEB, "CrashLoopBackOff"), ["label", "replicas"], "replicas", ["replicas"]),
        (Cause(WEB, "CrashLoopBackOff", "unknown flag: --fast"), ["option", "setting"], "option", ["option"]),
        (Cause(WEB, "CrashLoopBackOff", "try --faster"), ["option", "setting"], None, ["option", "setting"]),
        (Cause(WEB, "CrashLoopBackOff", "container migrate ends"), ["init", "password"], "init", ["init"]),
        (Cause(WEB, "CrashLoopBackOff", "container migrate ends"), ["init", "command"], "init", ["init"]),
        (Cause(WEB, "ReadinessProbeFailed", "dial 10.0.0.1:9090"), ["probe", "image"], "probe", ["probe"]),
        (Cause(WEB, "ReadinessProbeFailed", "statuscode: 500"), ["probe", "image"], None, ["image", "probe"]),
        (Cause("ConfigMap shop/settings", "KeyNotFound"), ["setting", "key", "limit"], "key", ["key"]),
        (Cause("Deployment shop/other", "CrashLoopBackOff"), ["image"], None, []),
    ],
)
def test_a_finding_is_attributed_to_the_commit_that_fits_its_reason(
    cause, edits, commit, candidates, tmp_path
):
    blame = origin_of(cause, edits, tmp_path).blame
    assert (blame.commit and blame.commit.subject) == commit
    assert sorted(found.subject for found in blame.candidates) == candidates
    # Reverting "command again" would restore a command that has never worked either.
    assert bool(blame.revert) == (commit not in {None, "command again"})


@pytest.mark.parametrize(
    ("message", "commit"), [("Deployment/shop/web dry-run failed (Invalid)", "limit"), ("yaml: line 3", None)]
)
def test_blame_for_an_unapplied_revision_is_narrowed_by_the_rejected_object(message, commit, tmp_path):
    cause = Cause("Kustomization shop/apps", "ReconciliationFailed", message)
    blame = origin_of(cause, ["limit", "setting"], tmp_path, fails=True).blame
    assert (blame.commit and blame.commit.subject) == commit
    assert len(blame.candidates) == (1 if commit else 2)
