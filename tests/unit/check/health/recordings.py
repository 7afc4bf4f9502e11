"""A small cluster as a real one stores it, and the ways in which collectors save it."""

import io
import json
import tarfile
import zipfile
from datetime import date

import yaml

from clusterspec.check import health
from clusterspec.check.health.scenarios import verdicts
from clusterspec.reports.record.model import Verdict
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago, ended, said

CAUSE = "FATAL: the setting ROUTING_MODE is wrong"
CRASH = f"starting\n{CAUSE}\n"
COLOURS = ("green", "unknown", "red")


def stored(site):
    """The objects of a site, with what the API server adds."""
    items = json.loads(json.dumps(site.items))
    for number, item in enumerate(items):
        item["metadata"] |= {"uid": f"uid-{number}", "resourceVersion": "7", "creationTimestamp": ago(9000)}
    return items


def cluster(pod=None):
    """By default the pod shop/web-0 keeps ending. shop/cache-0 works."""
    site = Site("shop")
    ready = said("Ready", "True")
    ready["conditions"][0]["lastHeartbeatTime"] = ago(0)
    site.add("Node", "nuc", {**ready, "nodeInfo": {"kubeletVersion": "v1.34.0"}}, spec={})
    site.add("ConfigMap", "cache", data={"size": "1"})
    site.add("ConfigMap", "web", data={"port": "9090"})
    for name, status in (("cache", READY), ("web", pod or ended())):
        site.workload(name, status, nodeName="nuc", app={"envFrom": [{"configMapRef": {"name": name}}]})
        site.service(name)
    return stored(site)


def of_kind(items, kind):
    return [item for item in items if item["kind"] == kind]


def bare(item):
    """As Go's typed clients return it."""
    return {key: value for key, value in item.items() if key not in {"apiVersion", "kind"}}


def listed(items):
    """As `kubectl get` prints them."""
    return {"apiVersion": "v1", "items": items, "kind": "List", "metadata": {"resourceVersion": ""}}


def typed(items, kind, version="v1"):
    """As the API lists them."""
    own = [*map(bare, of_kind(items, kind))]
    return {"kind": f"{kind}List", "apiVersion": version, "metadata": {"resourceVersion": "9"}, "items": own}


def as_json(document):
    return json.dumps(document, indent=4) + "\n"


def as_yaml(document):
    return yaml.safe_dump(json.loads(json.dumps(document)))


def dumped(log, pod="web-0"):
    place = f"logs for container app of pod shop/{pod} ===="
    return f"==== START {place}\n{log}==== END {place}\n"


def _encoded(content):
    return content if isinstance(content, bytes) else content.encode()


def tarred(files, compression="gz"):
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode=f"w:{compression}") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(_encoded(content))
            archive.addfile(member, io.BytesIO(_encoded(content)))
    return packed.getvalue()


class _Pipe(io.BytesIO):
    """Like Go, the module then writes the size of an entry after its content."""

    def seek(self, *_):
        raise OSError


def zipped(files):
    packed = _Pipe()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return packed.getvalue()


def loaded(folder, content):
    """The snapshot of one file, or of a folder with these files."""
    path = folder / "recording"
    for name, text in content.items() if isinstance(content, dict) else [("", content)]:
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        (path / name).write_bytes(_encoded(text))
    return health.load(path)


def colour(snapshot):
    found = {scenario.verdict for scenario in verdicts.evaluate_scenarios(snapshot, (), date.min)}
    if Verdict.FAIL in found:
        return "red"
    return "unknown" if Verdict.UNKNOWN in found or Verdict.PASS not in found else "green"


def left_out(snapshot):
    return {(part.noun, part.why): part.count for part in snapshot.left_out}
