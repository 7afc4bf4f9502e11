"""The `console` blocks of the how-tos print what these say, on a real API server, as those of the tutorial do.

Commands that need more than this, such as a lab, stand in `sh` blocks, which tests/unit/cli/test_manual.py parses.
"""

import json
import os
import subprocess
from contextlib import ExitStack

import pytest

from clusterspec.core import paths
from clusterspec.target.programs import conda
from tests.apiserver import objects
from tests.apiserver.objects import READY, condition
from tests.apiserver.site import ago
from tests.apiserver.test_tutorial import BLOCK, NODE, application, cluster, commands, is_as_printed, reader  # noqa: F401 - fixtures
from tests.unit.bootstrap.repository import made
from tests.unit.check.websites.world import WIKI, World, always
from tests.unit.probes.servers import Authority

ZONE = "topology.kubernetes.io/zone"
FOLLOWED = {
    *("agents", "backups", "check", "decisions", "operators", "rebuild", "risks", "verify", "websites"),
    "your-scenarios",
    *("tutorial", "your-cluster"),  # by test_tutorial.py
    "nightly",  # by tests/products/nightly/first_night.py
}


@pytest.fixture
def user(reader):  # noqa: F811 - the fixture
    """A reader who has kubectl, and whose commands reach only the API server."""
    port = reader.cluster.url.rpartition(":")[2]
    reader.program = ("tests.apiserver.on_loopback", port, port)
    reader.environment |= {
        "PATH": f"{conda.programs('kubernetes')}{os.pathsep}{os.environ['PATH']}",
        "PYTHONPATH": str(paths.ROOT),
    }
    return reader


def claim(place, name, size, **more):
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, **more}
    place.create("persistentvolumeclaims", {"metadata": {"name": name}, "spec": spec}, {"phase": "Bound"})


def mounting(name, **more):
    """The template of a pod with this claim."""
    container = {"name": "app", "image": "app:1", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]
    return {
        "metadata": {"labels": {"app": name}},
        "spec": {"containers": [container], "volumes": volumes, **more},
    }


def test_every_page_with_a_console_example_is_tested():
    pages = (paths.ROOT / "docs").rglob("*.md")
    with_session = {page.stem for page in pages if "```console\n" in page.read_text(encoding="utf-8")}
    assert with_session == FOLLOWED


def test_check(user):
    application(user.cluster, "photos", "immich", objects.crashing())
    application(user.cluster, "wiki", "wiki", READY)
    user.follow("docs/check/check.md", red={"clusterspec check --snapshot cluster.json.gz"})


def test_operators(user):
    objects.define(user.cluster, "example.org", "v1", "Mirror")
    mirror = {"apiVersion": "example.org/v1", "kind": "Mirror", "metadata": {"name": "debian"}}
    status = {"lamp": "blue", "note": "no answer since Monday"}
    application(user.cluster, "mirrors", "web", READY).create(
        "mirrors", {**mirror, "status": status}, group="/apis/example.org/v1"
    )
    user.follow("docs/check/operators.md", red={"clusterspec check --operators operators.toml"})


def test_verify(user):
    application(user.cluster, "photos", "immich", objects.crashing())
    application(user.cluster, "wiki", "wiki", READY)
    user.follow("docs/verify/verify.md")


def serve_wiki(user, tmp_path, stack, certificate_name):
    """Serve the wiki's Ingress on loopback, and return the certificate file of its private CA."""
    backend = {"service": {"name": "wiki", "port": {"number": 8080}}}
    rule = {"host": WIKI, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}
    application(user.cluster, "wiki", "wiki", READY).create(
        "ingresses",
        {"metadata": {"name": "wiki"}, "spec": {"rules": [rule], "tls": [{"hosts": [WIKI]}]}},
        {"loadBalancer": {"ingress": [{"ip": "127.0.0.1"}]}},
        "/apis/networking.k8s.io/v1",
    )
    world = World(Authority.made(tmp_path, "own"), stack)
    world.proxy(always(200, b"Welcome"), "127.0.0.1", names=(certificate_name,))
    user.program = (*user.program[:2], world.workstation.ports["127.0.0.1", 443])
    return world.authority.file


def test_websites(user, tmp_path):
    with ExitStack() as stack:
        user.environment["SSL_CERT_FILE"] = str(serve_wiki(user, tmp_path, stack, "www.example.org"))
        user.follow("docs/check/websites.md", red={"clusterspec check --network=websites"})


def test_backups(user):
    media = objects.Namespace(user.cluster, "media")
    claim(media, "photos", "200Gi")
    claim(media, "recipes", "1Gi")
    declared = {"clusterspec/backs-up": "photos", "clusterspec/backs-up-to": "https://s3.example.org"}
    job = {"template": mounting("photos", restartPolicy="Never")}
    spec = {"schedule": "0 3 * * *", "jobTemplate": {"spec": job}}
    nightly = media.create(
        "cronjobs",
        {"metadata": {"name": "nightly", "annotations": declared}, "spec": spec},
        group="/apis/batch/v1",
    )
    owner = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "name": "nightly",
        "uid": nightly["metadata"]["uid"],
    }
    metadata = {"name": "nightly-1", "ownerReferences": [{**owner, "controller": True}]}
    now, complete = ago(0), [condition(kind, "True") for kind in ("SuccessCriteriaMet", "Complete")]
    status = {"startTime": now, "completionTime": now, "succeeded": 1, "conditions": complete}
    media.create("jobs", {"metadata": metadata, "spec": job}, status, "/apis/batch/v1")
    user.follow("docs/check/backups.md")


def test_risks(user):
    server = user.cluster
    application(server, "wiki", "wiki", READY)
    attic = objects.k3s_node(server, "attic")
    labels = {
        ZONE: "attic",
        **{f"node-role.kubernetes.io/{role}": None for role in ("control-plane", "etcd")},
    }
    for path, patch in ((attic, labels), (f"/api/v1/nodes/{NODE}", {ZONE: "cellar"})):
        server.request(
            "PATCH", path, {"metadata": {"labels": patch}}, content_type="application/merge-patch+json"
        )
    there = {"matchExpressions": [{"key": ZONE, "operator": "In", "values": ["attic"]}]}
    volume = {
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "200Gi"},
        "local": {"path": "/srv/photos"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [there]}},
        "claimRef": {"namespace": "media", "name": "photos"},
    }
    server.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": "photos"}, "spec": volume})
    media, template = objects.Namespace(server, "media"), mounting("photos")
    claim(media, "photos", "200Gi", volumeName="photos")
    spec = {"selector": {"matchLabels": {"app": "photos"}}, "template": template}
    counts = dict.fromkeys(("observedGeneration", "replicas", "updatedReplicas", "readyReplicas"), 1)
    media.create("deployments", {"metadata": {"name": "photos"}, "spec": spec}, counts, "/apis/apps/v1")
    of_pod = {"app": "photos", "pod-template-hash": objects.HASH}
    owner = ("ReplicaSet", f"photos-{objects.HASH}")
    media.pod("photos-0", READY, owner=owner, labels=of_pod, nodeName="attic", **template["spec"])
    assert user.run("clusterspec init")[0] == 0
    user.follow("docs/check/risks.md", red={f"clusterspec without {ZONE}=attic", "clusterspec drift"})


def test_your_scenarios(user):
    """Its features run in test_own_scenarios.py."""
    user.follow("docs/journeys/your-scenarios.md")


def test_agents(user):
    user.follow("docs/agents.md")
    saved = user.folder / ".claude/skills/clusterspec/SKILL.md"
    assert (
        saved.read_text().strip() == (paths.ROOT / "deploy/skills/clusterspec/SKILL.md").read_text().strip()
    )


def test_decisions(user):
    data = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data, namespace: default}\n"
    files = {"apps/wiki.yaml": made.deployment("wiki", "example/wiki:latest"), "apps/data.yaml": data}
    made.write(user.folder, made.with_flux(files))
    user.environment["PATH"] += f"{os.pathsep}{conda.programs('kustomize')}"
    git = ("git", "-c", "user.name=Ann", "-c", "user.email=ann@example.org")
    for words in (
        "init",
        "add .",
        "commit -m first",
        "update-ref refs/remotes/origin/main HEAD",
        "rm apps/data.yaml",
    ):
        subprocess.run([*git, *words.split()], env=user.environment, capture_output=True, check=True)
    user.follow(
        "docs/verify/decisions.md",
        red={"clusterspec decisions", "clusterspec decisions --against origin/main"},
    )


def test_rebuild(user):
    """A written plan stands in for that of tofu."""
    replaced = {"actions": ["delete", "create"], "before": {}, "after": {}, "replace_paths": [["user_data"]]}
    created = {"actions": ["create"], "before": None, "after": {}}
    changes = {'hcloud_server.node["cp-1"]': replaced, "local_file.a": created, "local_file.b": created}
    resources = [
        {"address": address, "mode": "managed", "type": address.partition(".")[0], "change": change}
        for address, change in changes.items()
    ]
    (user.folder / "plan.json").write_text(
        json.dumps({"format_version": "1.2", "resource_changes": resources})
    )
    blocks = BLOCK.finditer((paths.ROOT / "docs/bootstrap/rebuild.md").read_text(encoding="utf-8"))
    ((line, printed),) = (step for block in blocks for step in commands(block["session"] or ""))
    status, output, _ = user.run(line.split(" && ")[1].replace("<(tofu show -json plan)", "plan.json"))
    assert (status, is_as_printed(output, printed)) == (1, True), output
