"""Faults in the Git repository. Each fault uses its own branch."""

from collections.abc import Mapping

from clusterspec.lab.faults import symptoms, target_access
from clusterspec.lab.faults.catalogue.gitops import track_branch
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.git import BranchPushed
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.gitops import flux, flux_troubles
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

_CONFIG_MAP = """
apiVersion: v1
kind: ConfigMap
metadata: {name: clusterspec-%s, namespace: "{gitops.namespace}"}
"""
_PVC = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: clusterspec-pruned, namespace: "{gitops.namespace}"}
spec:
  storageClassName: clusterspec-none
  volumeName: clusterspec-pruned
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
"""
_VOLUME_AND_POD = """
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


def _detect_applied_objects(name: str, object_count: int) -> Gate[Target]:
    return Gate(
        lambda target: [
            len(kustomization.objects)
            for kustomization in flux.list_kustomizations(target_access.connect_api(target))
            if kustomization.name == name and kustomization.ready
        ],
        f"the Kustomization {name} has applied {object_count} objects",
        lambda counts: counts == [object_count],
    )


def _rewrite_history(
    name: str, kept_files: Mapping[str, str], removed_files: Mapping[str, str], object_count: int
) -> Together:
    """Push a branch, wait until Flux has applied its objects, then force-push it without the removed files."""
    force_push = BranchPushed(name, kept_files, after=_detect_applied_objects(name, object_count))
    return Together((BranchPushed(name, {**kept_files, **removed_files}), *track_branch(name), force_push))


HISTORY_REWRITTEN = Fault(
    slug="history_rewritten",
    kind=_rewrite_history(
        "clusterspec-rewritten", {"kept.yaml": _CONFIG_MAP % "kept"}, {"lost.yaml": _CONFIG_MAP % "lost"}, 2
    ),
    says="a force push has removed a commit that Flux had applied",
    cause="git-history-rewritten",
    object="Branch clusterspec-rewritten",
    must_fail=("history-kept",),
    may_fail=("bootstrap/second_run",),
    shows=_detect_applied_objects("clusterspec-rewritten", 1),
)
CLAIM_PRUNED = Fault(
    slug="claim_pruned",
    kind=_rewrite_history("clusterspec-pruned", {"user.yaml": _VOLUME_AND_POD}, {"claim.yaml": _PVC}, 3),
    says="Flux has pruned a PersistentVolumeClaim that a pod uses",
    cause="pruned-in-use",
    object="PersistentVolumeClaim {gitops.namespace}/clusterspec-pruned",
    must_fail=("no-object-beside-git",),
    may_fail=("claims-not-deleted", "history-kept", "bootstrap/second_run"),
    shows=_detect_applied_objects("clusterspec-pruned", 2),
)
VARIABLE_UNSET = Fault(
    slug="variable_unset",
    kind=Together(
        (
            BranchPushed(
                "clusterspec-unset", {"script.yaml": _CONFIG_MAP % "script" + "data: {run: 'echo ${HOME}'}"}
            ),
            *track_branch("clusterspec-unset", postBuild={"substitute": {"another": "one"}}),
        )
    ),
    says="a script in a ConfigMap contains a shell variable that Flux tries to substitute",
    cause="manifests-not-built",
    object="Kustomization {gitops.namespace}/clusterspec-unset",
    must_fail=("flux-ready[Kustomization]",),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_flux_failure("Kustomization", "clusterspec-unset", flux_troubles.BUILD_FAILED),
)
