"""A stand-in for a cluster: objects in a list, pods that run at once, and shells that answer as they are told."""

import base64
import subprocess
from dataclasses import replace

from clusterspec.core import paths
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.restores.model import ContainerRef
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.target.inventory import load
from clusterspec.target.inventory.cluster import Waiting
from clusterspec.target.inventory.drills import Drills
from tests.unit.check.health.backups import objects

INVENTORY = load(paths.ROOT / "inventories/lab.toml")


def secret(site, name, **values):
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return site.add("Secret", name, data=data)


class Paper:
    """It is the API, the scratch namespace and every pod. answer: takes a script, returns (status, output)."""

    vantage, name, namespace = LocalVantage("the workstation"), "a pod", "clusterspec-1"

    def __init__(self, objects_of, answer=lambda _script: (0, ""), **drills):
        self.objects, self.answer, self.created = objects_of, answer, []
        self.states = {}
        timeouts = dict.fromkeys(INVENTORY.timeouts, Waiting(0.01))
        inventory = replace(INVENTORY, drills=Drills(**drills), timeouts=timeouts)
        self.site = RestoreNamespace(self, inventory, self, lambda *_place: self)
        self.drill = RestoreTest(self.site, lambda: objects.taken(self.objects))

    def made(self, kind):
        return [item for item in self.created if item["kind"] == kind]

    def list(self, _what, path, **_selectors):
        plural = path.rpartition("/")[2]
        return [
            item
            for item in self.objects.items
            if plural.startswith(item["kind"].lower()[:-1] or "-")
            and len(plural) - len(item["kind"]) in {1, 2}
        ]

    def get(self, _what, path, **_options):
        plural, name = path.split("/")[-2:]
        own = self.created if f"/{self.namespace}/" in path else self.objects.items
        found = (
            item for item in own if (f"{item['kind'].lower()}s", item["metadata"]["name"]) == (plural, name)
        )
        return next(found, None)

    def request(self, *_arguments, **_options):
        return None

    def create(self, document):
        self.created.append(document)
        if document["kind"] == "Pod":
            document["spec"]["nodeName"] = f"node-{len(self.created)}"
            document["status"] = {
                "podIP": f"10.1.0.{len(self.created)}",
                "conditions": [{"type": "Ready", "status": "True"}],
            }
            for field, members in (
                ("initContainerStatuses", "initContainers"),
                ("containerStatuses", "containers"),
            ):
                document["status"][field] = [
                    {"name": member["name"], "state": self.states.get(member["name"], {"running": {}})}
                    for member in document["spec"].get(members, ())
                ]

    def delete(self, kind, name):
        for item in self.made(kind):
            if item["metadata"]["name"] == name:
                item["metadata"]["name"] = f"deleted-{name}"

    def discard_volumes(self):
        pass

    def run(self, argv, stdin, **_options):
        status, output = self.answer(" ".join(argv) + stdin.decode())
        return Completed(tuple(argv), status, output, "")


def local_shell(**variables):
    """The shell of a container with these variables, on this machine."""

    class Here:
        name = "this machine"

        def run(self, argv, timeout, stdin):
            done = subprocess.run(
                argv, input=stdin, env=variables, capture_output=True, check=False, timeout=timeout
            )
            output = (stream.decode(errors="replace") for stream in (done.stdout, done.stderr))
            return Completed(tuple(argv), done.returncode, *output)

    paper = Paper(None)
    return RestoreNamespace(paper, INVENTORY, paper, lambda *_place: Here()).shell(ContainerRef("", ""))
