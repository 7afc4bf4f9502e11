"""Faults in the Git repository. Each fault uses its own branch."""

from __future__ import annotations

from collections.abc import Mapping

from clusterspec.faults import reach, symptoms
from clusterspec.faults.catalogue.gitops import followed
from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds.git import BranchPushed
from clusterspec.faults.kinds.together import Together
from clusterspec.probes.gitops import flux, flux_troubles
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.target import Target

_MAP = """
apiVersion: v1
kind: ConfigMap
metadata: {name: clusterspec-%s, namespace: "{gitops.namespace}"}
"""
_CLAIM = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: clusterspec-pruned, namespace: "{gitops.namespace}"}
spec:
  storageClassName: clusterspec-none
  volumeName: clusterspec-pruned
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
"""
_USER = """
apiVersion: v1
kind: PersistentVolume
metadata: {name: clusterspec-pruned}
spec:
  storageClassName: clusterspec-none
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Mi}
  hostPath: {path: /tmp}
---
apiVersion: v1
kind: Pod
metadata: {name: clusterspec-pruned, namespace: "{gitops.namespace}"}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: user, image: "{image}", imagePullPolicy: IfNotPresent, command: [sleep, infinity]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: clusterspec-pruned}}]
"""


def _applied(name: str, objects: int) -> Gate[Target]:
    return Gate(
        lambda target: [
            len(one.objects)
            for one in flux.kustomizations(reach.api(target))
            if one.name == name and one.ready
        ],
        f"the Kustomization {name} has applied {objects} objects",
        lambda found: found == [objects],
    )


def _replaced(name: str, kept: Mapping[str, str], lost: Mapping[str, str], objects: int) -> Together:
    """Push a branch, wait until Flux has applied its objects, then force-push it without the removed files."""
    again = BranchPushed(name, kept, after=_applied(name, objects))
    return Together((BranchPushed(name, {**kept, **lost}), *followed(name), again))


HISTORY_REWRITTEN = Fault(
    slug="history_rewritten",
    kind=_replaced("clusterspec-rewritten", {"kept.yaml": _MAP % "kept"}, {"lost.yaml": _MAP % "lost"}, 2),
    says="a force push has removed a commit that Flux had applied",
    cause="git-history-rewritten",
    object="Branch clusterspec-rewritten",
    must_fail=("history-kept",),
    may_fail=("bootstrap/second_run",),
    shows=_applied("clusterspec-rewritten", 1),
)
CLAIM_PRUNED = Fault(
    slug="claim_pruned",
    kind=_replaced("clusterspec-pruned", {"user.yaml": _USER}, {"claim.yaml": _CLAIM}, 3),
    says="Flux has pruned a PersistentVolumeClaim that a pod uses",
    cause="pruned-in-use",
    object="PersistentVolumeClaim {gitops.namespace}/clusterspec-pruned",
    must_fail=("no-object-beside-git",),
    may_fail=("claims-not-deleted", "history-kept", "bootstrap/second_run"),
    shows=_applied("clusterspec-pruned", 2),
)
VARIABLE_UNSET = Fault(
    slug="variable_unset",
    kind=Together(
        (
            BranchPushed(
                "clusterspec-unset", {"script.yaml": _MAP % "script" + "data: {run: 'echo ${HOME}'}"}
            ),
            *followed("clusterspec-unset", postBuild={"substitute": {"another": "one"}}),
        )
    ),
    says="a script in a ConfigMap contains a shell variable that Flux tries to substitute",
    cause="manifests-not-built",
    object="Kustomization {gitops.namespace}/clusterspec-unset",
    must_fail=("flux-ready[Kustomization]",),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.troubled("Kustomization", "clusterspec-unset", flux_troubles.BUILD),
)
