"""The CronJob runs in the lab, against the lab, in shards: the same verdicts as from outside.

The tests are nights in a row. They need the lab, which they build if none runs, and the image of the suite.
"""

import json
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from datetime import date, datetime
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import tomli_w
import yaml

from clusterspec.check.drift import baseline
from clusterspec.lab.images import published
from clusterspec.lab.lab import MEMORY_LIMIT, Lab
from clusterspec.lab.machine import LAB_ENV_VAR, limit_memory
from clusterspec.lab.network import NETNS, netns_name
from clusterspec.lab.nightly_image import build
from clusterspec.lab.nightly_image.layers import RESULTS
from clusterspec.lab.provider import LabProvider
from clusterspec.lab.units.layer_01_infrastructure import upstream_registry
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.runner.collection import pins
from clusterspec.target.inventory import load, write
from clusterspec.target.inventory.write import LAB_KUBECONFIG
from clusterspec.target.provider import ProviderOptions
from tests import shared_lab as labs
from tests.architecture.code import ROOT
from tests.products.conftest import running
from tests.products.nightly import inboxes
from tests.products.nightly.inboxes import Inbox
from tests.products.watching import NOTICED, SOON, Watch, node_exporter, watching
from tests.shared_lab import Kept

NAMESPACE, CRONJOB = "clusterspec", "clusterspec-nightly"
INDEX = "batch.kubernetes.io/job-completion-index"
SECRETS = "run/secrets/credentials"
"""Where pods have the files of the credentials, and the test a copy at the same place below its folder."""
SETTINGS = f"cluster{baseline.SUFFIX}"
BY_TCP_ONLY = {
    "name-servers-authoritative[UDP]",
    "powerdns-answers-at-vip[the VPS, UDP]",
    *(f"answer-fits-size[{size}]" for size in (512, 1232, 4096)),
}
"""Unsupported in the cluster: by ssh, a client cannot send UDP."""
BY_TOKEN = "cluster-certificates-valid[the operator's kubeconfig]"
"""Unsupported too, which only a run shows: a pod has a token instead of a client certificate."""
WIDE = tuple(yaml.safe_load_all((ROOT / "deploy/kubernetes/example/wide-rights.yaml").read_text()))
OWN_RIGHTS = {
    "object": "ClusterRoleBinding clusterspec-change",
    "finding": "PodAdministersCluster",
    "reason": "the nights of conformance need these rights",
    "expires": date.max,
}
OWN_OBJECTS = ("*Role*clusterspec*", "Gitea * nights-*")
"""What the nights add outside Git: their roles, and the user and repository of their issues."""
DRILLS = {"gitea-restore", "identity-provider-restore", "powerdns-restore"}
"""A night runs one of them."""
EXPORTER = 19100
"""The lab's own node_exporter has the usual port."""
OF_A_SHARD = 2**30
"""Bytes of memory, with its browser. Within the lab's own limit, two shards leave the nodes no page cache."""
STARTED = Timeouts(within=600.0, every=1.0)
"""The first pod on a node pulls the image."""
ENDED = Timeouts(within=1800.0, every=2.0)


@dataclass(frozen=True)
class Nights:
    """The nights of the lab in the lab."""

    lab: Lab
    manifests: tuple[dict[str, Any], ...]
    room: Inbox
    repository: Inbox
    first: dict[str, str] = field(default_factory=dict[str, str])
    """The verdicts of the first night."""

    @property
    def inventory(self) -> dict[str, Any]:
        """The ConfigMap of the inventory."""
        (found,) = (
            each for each in self.manifests if each["metadata"]["name"].startswith("clusterspec-inventory")
        )
        return found

    def messages(self) -> list[str]:
        """The texts in the Matrix room, oldest first."""
        return [each["content"]["body"] for each in self.room.read()["chunk"] if "body" in each["content"]]

    def issues(self) -> list[str]:
        """The states of the issues in Gitea."""
        return [each["state"] for each in self.repository.read()]

    def ask(self, *arguments: str, given: object = None) -> Any:
        """Run kubectl in the namespace of the nights; return its answer."""
        # Objects name their own namespace.
        where, text = ([], json.dumps(given)) if given is not None else ([f"--namespace={NAMESPACE}"], "")
        said = self.lab.kubectl(*where, *arguments, stdin=text, timeout=120.0).stdout
        return json.loads(said) if "--output=json" in arguments else said

    def apply(self, *objects: Mapping[str, Any]) -> None:
        """Apply these objects as a part of the bootstrap: what kubectl creates by hand is drift."""
        self.lab.apply(json.dumps(_list(*objects)))

    def copy_inventory(self, name: str, files: Mapping[str, str]) -> str:
        """Apply another ConfigMap of the inventory, in which these files differ; return its name."""
        self.apply({**self.inventory, "metadata": _named(name), "data": {**self.inventory["data"], **files}})
        return name

    def suspend(self, *, suspended: bool) -> None:
        """Suspend the CronJob, or resume it."""
        patch = json.dumps({"spec": {"suspend": suspended}})
        self.ask("patch", "cronjob", CRONJOB, "--field-manager=bootstrap", f"--patch={patch}")

    def start(self, name: str, shards: int, inventory: str = "", profile: str = "smoke") -> str:
        """Start a night by hand; return the name of its Job. inventory: another ConfigMap of the inventory."""
        job = self.ask(
            "create", "job", name, f"--from=cronjob/{CRONJOB}", "--dry-run=client", "--output=json"
        )
        job["metadata"]["namespace"] = NAMESPACE
        job["spec"] |= {"completions": shards + 1, "parallelism": shards + 1}
        pod = job["spec"]["template"]["spec"]
        for container in pod["containers"]:
            container["args"] = [each.replace("/3@", f"/{shards}@") for each in container["args"]]
            container["args"].append(f"--profile={profile}")
        for volume in pod["volumes"]:
            if volume["name"] == "inventory" and inventory:
                volume["configMap"]["name"] = inventory
        self.apply(job)
        return name

    def pods(self, job: str) -> dict[int, list[dict[str, Any]]]:
        """The pods of a Job by their index, oldest first."""
        listed = self.ask("get", "pods", f"--selector=batch.kubernetes.io/job-name={job}", "--output=json")
        found: dict[int, list[dict[str, Any]]] = {}
        for pod in sorted(listed["items"], key=lambda pod: pod["metadata"]["creationTimestamp"]):
            found.setdefault(int(pod["metadata"]["annotations"][INDEX]), []).append(pod)
        return found

    def end(self, job: str) -> str:
        """Wait until a Job has ended, print how long it took, and return "Complete" or "Failed"."""

        def conditions() -> dict[str, str]:
            status = self.ask("get", "job", job, "--output=json")["status"]
            return {
                each["type"]: each["lastTransitionTime"]
                for each in status.get("conditions", ())
                if each["type"] in {"Complete", "Failed"}
            }

        ((how, at),) = eventually(conditions, bool, expected=f"{job} has ended", timeouts=ENDED).items()
        started = self.ask("get", "job", job, "--output=json")["status"]["startTime"]
        seconds = datetime.fromisoformat(at) - datetime.fromisoformat(started)
        sys.stdout.write(f"{job}: {how} after {seconds.total_seconds():.0f} s\n")
        return how

    def said(self, job: str) -> str:
        """What the pod that ended the night has printed."""
        return self.ask("logs", self.pods(job)[0][-1]["metadata"]["name"])

    def volume(self) -> Path:
        """The volume of the nights, which is a folder of a node."""
        name = self.ask("get", "pvc", CRONJOB, "--output=json")["spec"]["volumeName"]
        return next(self.lab.state.glob(f"hosts/*/root/var/lib/volumes/{name}*"))

    def verdicts(self) -> Mapping[str, str]:
        """The verdicts of the last night, by scenario."""
        return labs.outcome(0, "", self.volume() / "cluster").verdicts


@pytest.fixture(scope="module")
def nights(kept: Kept, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nights]:
    lab = LabProvider(load(labs.INVENTORY), ProviderOptions()).lab()
    with inboxes.room(lab) as room, inboxes.repository(lab) as repository:
        folder = tmp_path_factory.mktemp("nights")
        try:
            made = Nights(lab, _manifests(kept, lab, folder, repository.name), room, repository)
            files = {file.name: file.read_text() for file in (folder / SECRETS).iterdir()}
        finally:
            shutil.rmtree(folder)
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": _named("clusterspec-credentials")}
        values = {**files, "ROOM": room.credential, "ISSUES": repository.credential}
        remove = partial(
            made.ask, "delete", "--ignore-not-found", "--filename=-", given=_list(*made.manifests, *WIDE)
        )
        remove()  # what a killed test has left
        made.apply(*made.manifests, {**secret, "stringData": values})
        limit_memory(lab.name, MEMORY_LIMIT + 3 * OF_A_SHARD)
        yield made
        remove()
        limit_memory(lab.name, MEMORY_LIMIT)


@pytest.fixture(scope="module")
def watch(nights: Nights, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Watch]:
    """Prometheus on the VPS scrapes, over the tailnet, a node_exporter on the node that has the volume."""
    lab, folder = nights.lab, tmp_path_factory.mktemp("watch")
    node = lab.topology.host(nights.volume().relative_to(lab.state / "hosts").parts[0])

    def on(host: str) -> tuple[str, ...]:
        # By the mark, the removal of the lab ends what a killed test has left.
        return ("env", f"{LAB_ENV_VAR}={lab.name}", "nsenter", f"--net={NETNS / netns_name(lab.name, host)}")

    about, ports = {"apiVersion": "v1", "metadata": _named("figures")}, [{"port": EXPORTER}]
    nights.apply(
        {**about, "kind": "Service", "spec": {"type": "LoadBalancer", "ports": ports}},
        {
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {**_named("figures"), "labels": {"kubernetes.io/service-name": "figures"}},
            "addressType": "IPv4",
            "endpoints": [{"addresses": [node.address], "conditions": {"ready": True}}],
            "ports": ports,
        },
    )
    address = partial(
        nights.ask, "get", "service/figures", "-o=jsonpath={.status.loadBalancer.ingress[0].ip}"
    )
    exporter = (*on(node.name), *node_exporter(nights.volume(), f"{node.address}:{EXPORTER}"))
    with running(folder, *exporter, environment={}), watching(folder, lab.vantage("vps"), on("vps")) as made:
        found = eventually(address, bool, expected="the Service has an address", timeouts=SOON)
        made.scrape("lab", f"{found}:{EXPORTER}")
        ended = partial(made.value, "clusterspec_night_finished_timestamp_seconds")
        eventually(ended, bool, expected="Prometheus has the figures of the first night", timeouts=NOTICED)
        yield made


def _named(name: str) -> dict[str, str]:
    return {"name": name, "namespace": NAMESPACE}


def _manifests(kept: Kept, lab: Lab, folder: Path, repository: str) -> tuple[dict[str, Any], ...]:
    """Publish the image in the lab, and follow the steps of docs/nightly.md."""
    image = build.build()
    registry, tag = upstream_registry.docker_hub_hostname(lab), image.digest.rpartition(":")[2][:12]
    published.copy(
        lab.root(upstream_registry.HOST) / upstream_registry.FOLDER.lstrip("/"), CRONJOB, tag, image.layout
    )
    shutil.copytree(ROOT / "deploy/kubernetes", folder / "etc/kubernetes")
    overlay = folder / "etc/clusterspec"
    (folder / "etc/kubernetes/example").rename(overlay)
    _describe(kept, lab, folder, repository)
    _fill(overlay / "kustomization.yaml", f"{registry}/{CRONJOB}", tag)
    shutil.copy(ROOT / "deploy/rbac/conformance.yaml", overlay / "rights.yaml")
    return tuple(yaml.safe_load_all(lab.run(["kubectl", "kustomize", overlay])))


def _list(*objects: Mapping[str, Any]) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "List", "items": objects}


def _fill(file: Path, image: str, tag: str) -> None:
    """Adapt the example to the lab: its image, its volumes, its small nodes, and a night every minute."""
    kustomization = yaml.safe_load(file.read_text())
    pod = "/spec/jobTemplate/spec/template/spec/containers/0"
    roots = {"name": "REQUESTS_CA_BUNDLE", "value": f"/{SECRETS}/production-roots"}
    changes = {
        "CronJob": [
            {"op": "replace", "path": "/spec/schedule", "value": "* * * * *"},
            {"op": "add", "path": "/spec/suspend", "value": True},
            {"op": "add", "path": f"{pod}/args/-", "value": "--profile=smoke"},
            {"op": "add", "path": f"{pod}/env/-", "value": roots},
            {"op": "replace", "path": f"{pod}/resources/requests", "value": {"cpu": "10m", "memory": "64Mi"}},
        ],
        "PersistentVolumeClaim": [
            {"op": "replace", "path": "/spec/accessModes", "value": ["ReadWriteOnce"]},
        ],
    }
    kustomization["images"] = [{"name": "clusterspec", "newName": image, "newTag": tag}]
    kustomization["configMapGenerator"][0]["files"].append(SETTINGS)
    kustomization["resources"] = ["../kubernetes/base", "rights.yaml"]
    kustomization["patches"] = [
        {"target": {"kind": kind}, "patch": json.dumps(each)} for kind, each in changes.items()
    ]
    file.write_text(yaml.safe_dump(kustomization))


def _describe(kept: Kept, lab: Lab, folder: Path, repository: str) -> None:
    """Write the inventory of the lab as a pod sees it, with its pins, its files and the ssh keys."""
    secrets, overlay = folder / SECRETS, folder / "etc/clusterspec"
    secrets.mkdir(parents=True)

    def moved(file: Path, name: str) -> str:
        shutil.copy(file, secrets / name)
        return f"../../{SECRETS}/{name}"

    document = tomllib.loads(write(load(kept.inventory)))
    for name, each in document["credentials"].items():
        if "file" in each:
            each["file"] = moved(Path(each["file"]), name.replace("_", "-"))
        elif "command" in each:
            program, file = each["command"]
            moved(Path(file), name.replace("_", "-"))
            each["command"] = [program, f"/{SECRETS}/{name.replace('_', '-')}"]
    document["credentials"][LAB_KUBECONFIG] = {"environment": "KUBECONFIG"}
    for name in ("production", "staging"):
        each = document["acme"][name]
        each["roots"] = moved(Path(each["roots"]), f"{name}-roots")
    moved(lab.persistent / "operator", "id_ed25519")
    known = (lab.persistent / "vps_host.pub").read_text()
    hosts: list[str] = []
    document["accepted"] = [OWN_RIGHTS]
    document["vantages"]["workstation"] = {"kind": "local"}
    for name in ("vps", "internet"):
        spec, host = document["vantages"][name], lab.topology.host(name).address
        places = {key: value for key, value in spec.items() if key in {"address", "tailnet_address"}}
        document["vantages"][name] = {"kind": "ssh", "host": host, "user": "root", **places}
        hosts.append(f"{host} {known}")
    (overlay / "known_hosts").write_text("".join(hosts))
    document["credentials"] |= {name: {"environment": name.upper()} for name in ("room", "issues")}
    gitea = f"https://{lab.inventory.services['gitea'].host}"
    issues = {"url": gitea, "repository": repository, "credential": "issues"}
    (folder / RESULTS.lstrip("/")).mkdir(parents=True)
    document["nightly"] = {
        "workers": 1,
        "metrics": f"../..{RESULTS}",
        "notifications": "room",
        "issues": issues,
    }
    (overlay / "cluster.toml").write_text(tomli_w.dumps(document))
    shutil.copy(baseline.locate_baseline(kept.inventory), overlay / SETTINGS)
    pinned, why = (
        labs.INVENTORY.with_suffix(pins.SUFFIX).read_text(),
        "as seen in a run: the kubeconfig has no client certificate",
    )
    (overlay / "cluster.pins").write_text(
        pinned.replace(f"{BY_TOKEN}: run", f"{BY_TOKEN}: unsupported {why}")
    )
    pin = (
        sys.executable,
        "-m",
        "pytest",
        "-p",
        "no:cacheprovider",
        "--pin",
        f"--inventory={overlay}/cluster.toml",
    )
    done = subprocess.run(pin, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def _settings_accepting(kept: Kept, *patterns: str) -> str:
    """Accept the objects that match in a copy of the lab's settings, and return it."""
    inventory = kept.variant("nights", {})
    settings = baseline.locate_baseline(inventory)
    shutil.copy(baseline.locate_baseline(kept.inventory), settings)
    drift = (sys.executable, "-m", "clusterspec", "drift", f"--inventory={inventory}")
    for pattern in patterns:
        done = subprocess.run(
            (*drift, f"--accept={pattern}"), cwd=ROOT, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
    return settings.read_text()


def test_in_cluster_cronjob_gets_the_verdicts_of_an_outside_run(kept: Kept, nights: Nights) -> None:
    nights.suspend(suspended=False)
    (job,) = eventually(
        lambda: [each["metadata"]["name"] for each in nights.ask("get", "jobs", "--output=json")["items"]],
        bool,
        expected="the CronJob has started a night",
        timeouts=STARTED,
    )
    nights.suspend(suspended=True)
    eventually(
        lambda: {index: pods[-1]["status"]["phase"] for index, pods in nights.pods(job).items()},
        lambda phases: phases.get(2) == "Running",
        expected="the second shard runs",
        timeouts=STARTED,
    )
    evicted = nights.pods(job)[2][0]["metadata"]["name"]
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": evicted}}
    place = f"/api/v1/namespaces/{NAMESPACE}/pods/{evicted}/eviction"
    nights.ask("create", f"--raw={place}", "--filename=-", given=eviction)

    assert nights.end(job) == "Complete", nights.said(job)
    ran = nights.pods(job)
    assert {index: len(pods) for index, pods in ran.items()} == dict.fromkeys(range(4), 1)
    # An eviction deletes the pod: this one has replaced it.
    assert ran[2][0]["metadata"]["name"] != evicted
    outside, inside = kept.specification("-m", "smoke", workers=3), nights.verdicts()
    assert inside.keys() == outside.verdicts.keys()
    differing = {name for name in inside if inside[name] != outside.verdicts[name]}
    assert differing == {"name-servers-authoritative[UDP]"}, outside.end
    nights.first.update(inside)
    assert (len(nights.messages()), nights.issues()) == (1, [])


def test_a_failed_scenario_is_not_rerun_and_triggers_a_message_an_issue_and_an_alert(
    nights: Nights, watch: Watch
) -> None:
    text = nights.inventory["data"]["cluster.toml"]
    expected = text.replace('environment = "production"', 'environment = "staging"')
    assert expected != text
    job = nights.start("red", 3, inventory=nights.copy_inventory("other", {"cluster.toml": expected}))
    assert nights.end(job) == "Failed"
    assert "is red: " in nights.said(job)
    assert "the permissions of" not in nights.said(job), "those of other tiers are no reason"
    assert {len(pods) for pods in nights.pods(job).values()} == {1}
    _first, message = nights.messages()
    assert "lab is red: " in message
    assert nights.issues() == ["open"]
    watch.await_alert("lab", "ClusterspecNightRed")


@pytest.mark.parametrize("shards", [1, 2, 3])
def test_run_is_green_with_any_number_of_shards_and_notifies_only_about_the_recovery(
    nights: Nights, shards: int
) -> None:
    job = nights.start(f"shards-{shards}", shards)
    assert nights.end(job) == "Complete", nights.said(job)
    assert nights.verdicts() == nights.first
    _first, _red, green = nights.messages()
    assert "lab is green" in green
    assert nights.issues() == ["closed"]


def test_a_suspended_cronjob_triggers_an_alert_on_the_vps(nights: Nights, watch: Watch) -> None:
    assert nights.ask("get", "cronjob", CRONJOB, "--output=json")["spec"]["suspend"]
    eventually(lambda: watch.alerts("lab"), lambda now: not now, expected="no alert fires", timeouts=SOON)
    watch.await_alert("lab", "ClusterspecNoNight")


def test_in_cluster_conformance_run_matches_the_pins_of_an_outside_run(kept: Kept, nights: Nights) -> None:
    nights.apply(*WIDE)
    accepted = nights.copy_inventory("accepted", {SETTINGS: _settings_accepting(kept, *OWN_OBJECTS)})
    job = nights.start("conformance", 3, inventory=accepted, profile="conformance")
    assert nights.end(job) == "Complete", nights.said(job)
    pinned = pins.parse(labs.INVENTORY.with_suffix(pins.SUFFIX).read_text())
    outside = {name for name, pin in pinned.items() if (pin.profile, pin.expected) == ("conformance", "run")}
    inside = {name for name, verdict in nights.verdicts().items() if verdict == "pass"}
    assert outside - inside - DRILLS == {*BY_TCP_ONLY, BY_TOKEN}
    assert len(inside & DRILLS) == 1


def test_scheduled_run_from_outside_detects_its_injected_fault(kept: Kept, tmp_path: Path) -> None:
    night = (
        "-m",
        "clusterspec.nightly",
        f"--inventory={labs.INVENTORY}",
        "--profile=smoke",
        f"--run-dir={tmp_path}",
    )
    done = subprocess.run([sys.executable, *night], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "injected fault: " in done.stdout
    kept.be_healthy()
