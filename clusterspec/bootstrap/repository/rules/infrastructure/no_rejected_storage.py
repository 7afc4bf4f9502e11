"""Repository rule: Longhorn V2, OpenEBS LocalPV and Rook-Ceph are not used."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import filter_mappings

CHARTS = re.compile(r"^(?:longhorn|openebs|localpv-provisioner|mayastor|rook-ceph|rook-ceph-cluster)$")
PROVISIONERS = re.compile(r"longhorn\.io|openebs\.io|^rook-ceph\.")
SATISFIES = "Proxmox CSI; for volumes that several pods share, an NFS export"


def check(repo: Repository) -> Iterator[Violation]:
    """Report releases, StorageClasses, chart dependencies and helmfile entries of a rejected storage system."""
    for release in repo.releases:
        if CHARTS.match(name := known_charts.name_of(release)):
            yield Violation(
                release.object.at("spec"), str(release), f"it installs the chart {name}", SATISFIES
            )
    for obj in {manifest.at(): manifest for manifest in (*repo.objects, *repo.written)}.values():
        provisioner = str(obj.get("provisioner", default=""))
        if obj.kind == "StorageClass" and PROVISIONERS.search(provisioner):
            yield Violation(obj.at("provisioner"), str(obj), f"its provisioner is {provisioner}", SATISFIES)
    for document in repo.documents:
        if "crd" in document.file.rpartition("/")[2].lower():
            continue  # A helmfile that only extracts CRDs from the charts.
        for key in ("dependencies", "releases"):
            for number, entry in enumerate(filter_mappings(get(document.body, key))):
                name = known_charts.base_name(str(entry.get("chart") or entry.get("name") or ""))
                if CHARTS.match(name) and (entry.get("chart") or entry.get("repository")):
                    yield Violation(
                        document.at(key, number), document.file, f"it installs the chart {name}", SATISFIES
                    )


DECISION = Decision(
    slug="no-rejected-storage",
    optional=True,
    signs=r"(?i)longhorn|openebs|localpv|mayastor|rook",
    incident="rejected-storage-returns",
    check=check,
)
