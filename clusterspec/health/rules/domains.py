"""The loss of a zone, or of all nodes with one value of another label."""

from __future__ import annotations

from clusterspec.health.rule import Rule

STOPS_WITH_DOMAIN = Rule(
    "StopsWithDomain",
    summary="A workload or the control plane stays down without one of the places in `cluster.failure_domains`.",
    remediation="Give it a replica, or a node that accepts it, in another place.",
    failing="The only pod of a Deployment has its volume on a node of the zone `home`.",
    harmless="Its pod has no volume, and the zone `cloud` has room for it.",
    check="spreading",
    needs=("Node", "Pod"),
    permanent=True,
)
DATA_IN_ONE_DOMAIN = Rule(
    "DataInOneDomain",
    summary="A claim or a database is stored only in one of those places, and has no backup elsewhere.",
    remediation="Back it up to another place, or give it a replica there.",
    failing="A claim is a folder of a node in `home`, and its backup is on another node in `home`.",
    harmless="Its backup goes to a repository outside the cluster.",
    check="spreading",
    needs=("Node", "PersistentVolume", "PersistentVolumeClaim"),
    permanent=True,
)
