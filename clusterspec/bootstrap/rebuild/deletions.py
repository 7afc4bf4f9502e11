"""Determines the data lost by deleting a Terraform resource, from its attributes and then its type.

Results never contain values from the plan, except for the Kubernetes kinds listed here.
"""

import re
from dataclasses import dataclass

from clusterspec.bootstrap.rebuild import valuables
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

NAMESPACE, CRD = "namespace", "definition of a kind"


@dataclass(frozen=True, slots=True)
class DeletionEffect:
    """The data loss that deleting a resource causes.

    `what` is the category of the loss, such as "disk" or "namespace"; "" if no loss is known. `why` is an optional
    explanation for the user. `judged` is False if the effect could not be determined.
    """

    what: str = ""
    why: str = ""
    judged: bool = True


_EFFECT_BY_KIND = {
    "Namespace": DeletionEffect(NAMESPACE, "all its PVCs are deleted with it"),
    "CustomResourceDefinition": DeletionEffect(CRD, "all custom resources of this CRD are deleted with it"),
    "PersistentVolumeClaim": DeletionEffect(valuables.DISK),
    "PersistentVolume": DeletionEffect(valuables.DISK),
}
_STATELESS_KINDS = """
Certificate ClusterIssuer ClusterRole ClusterRoleBinding ConfigMap CronJob DaemonSet Deployment Endpoints Gateway
GatewayClass HTTPRoute HorizontalPodAutoscaler IPAddressPool Ingress IngressClass Issuer Job L2Advertisement LimitRange
NetworkPolicy PodDisruptionBudget PriorityClass ResourceQuota Role RoleBinding Secret Service ServiceAccount
StatefulSet StorageClass
""".split()  # noqa: SIM905
_STATELESS_API_VERSIONS = re.compile(
    r"(?:(?:apps|autoscaling|batch|policy|[a-z.]+\.k8s\.io|cert-manager\.io|metallb\.io)/)?\w*"
)
"""API versions of the stateless kinds. A Secret or Service in another group may represent a cloud resource."""
_KIND_BY_TYPE = {kind.lower(): kind for kind in (*_EFFECT_BY_KIND, *_STATELESS_KINDS)}
_MANIFEST_TYPES = frozenset({"kubernetes_manifest", "kubectl_manifest"})
_CONFIGURATION_ONLY_TYPE = re.compile(
    r"_(?:acl|assignment|association|attachment|binding|cert|cert_request|config|configuration|configuration_apply|"
    r"firewall|grant|instance_profile|kubeconfig|listener|mapping|membership|network|permissions?|policy|rdns|"
    r"records?|record_?set|role|route|route_table|rules?|ruleset|security_group|subnet|tags?|webhook)$"
    r"|^(?:local_file|local_sensitive_file|null_resource|terraform_data|time_sleep|talos_machine_bootstrap|"
    r"talos_image_factory_schematic|proxmox_(?:virtual_environment_)?download_file)$"
)
"""Resource types that hold no state beyond their configuration."""
_DESTRUCTIVE_FLAG = re.compile(
    r"(?:^|_)(?:on_(?:destroy|delete|deletion)|force_(?:destroy|delete)|purge|wipe)(?:_|$)"
)


def classify_deletion(resource_type: str, before: JsonObject) -> DeletionEffect:
    """Return what deleting a resource destroys. `before` holds the resource's current attributes from the plan."""
    name = valuables.without_version(resource_type)
    # siderolabs/terraform-provider-talos, docs/resources/machine_configuration_apply.md, 6d1a91c
    if _get_block(before, "on_destroy").get("reset") is True:
        return DeletionEffect(valuables.MACHINE, "on_destroy.reset wipes the node")
    if before.get("skip_destroy") is True or before.get("deletion_policy") == "ABANDON":
        return DeletionEffect(why="it is only removed from the state")
    if name in _MANIFEST_TYPES:
        if before.get("apply_only") is True:
            return DeletionEffect()
        manifest = mapping_or_empty(before.get("manifest")) or before
        return _classify_object(str(manifest.get("kind")), manifest)
    if name.startswith("kubernetes_") and (kind := _KIND_BY_TYPE.get("".join(name.split("_")[1:]))):
        return _classify_object(kind, before)
    return _classify_by_type(name, before)


def _classify_by_type(name: str, before: JsonObject) -> DeletionEffect:
    if category := valuables.classify_resource(name, before):
        return DeletionEffect(category)
    if name == "helm_release":
        return DeletionEffect(
            why="Helm deletes the PVCs of its chart, which a plan does not show", judged=False
        )
    if not (_CONFIGURATION_ONLY_TYPE.search(name) or valuables.is_replaceable(name)):
        return DeletionEffect(why="this resource type may hold data", judged=False)
    for key, value in sorted(before.items()):
        if value is True and _DESTRUCTIVE_FLAG.search(key):
            return DeletionEffect(why=f"the effect of its {key} is unknown", judged=False)
    return DeletionEffect()


def _classify_object(kind: str, attributes: JsonObject) -> DeletionEffect:
    """Return the effect of deleting a Kubernetes object. Manifests use camelCase, typed resources snake_case."""
    spec = _get_block(attributes, "spec")
    if "Retain" in (spec.get("persistentVolumeReclaimPolicy"), spec.get("persistent_volume_reclaim_policy")):
        return DeletionEffect(why="its disk is retained")
    if _deletes_pvcs(spec, "deleted"):
        return DeletionEffect(valuables.DISK, "its retention policy deletes its PVCs")
    if kind == "StatefulSet" and not spec:
        return DeletionEffect(why="its PVC retention policy is unknown", judged=False)
    version = str(attributes.get("apiVersion") or attributes.get("api_version") or "")
    if kind in _STATELESS_KINDS and _STATELESS_API_VERSIONS.fullmatch(version):
        return DeletionEffect()
    if kind == "Cluster" and version.startswith("postgresql."):
        return DeletionEffect(valuables.DATABASE)
    return _EFFECT_BY_KIND.get(kind) or DeletionEffect(
        why="its controller may delete other resources with it", judged=False
    )


def is_scale_down_deleting_pvcs(change: JsonObject) -> bool:
    """Whether an update scales down a StatefulSet that deletes the PVCs of removed replicas."""
    before = _get_spec(mapping_or_empty(change, "before"))
    after = _get_spec(mapping_or_empty(change, "after"))
    old, new = str(before.get("replicas")), str(after.get("replicas"))
    return old.isdecimal() and new.isdecimal() and int(new) < int(old) and _deletes_pvcs(after, "scaled")


def _get_spec(attributes: JsonObject) -> JsonObject:
    return _get_block(mapping_or_empty(attributes, "manifest") or attributes, "spec")


def _deletes_pvcs(spec: JsonObject, when: str) -> bool:
    retention = _get_block(spec, "persistentVolumeClaimRetentionPolicy") or _get_block(
        spec, "persistent_volume_claim_retention_policy"
    )
    return "Delete" in (retention.get(f"when{when.title()}"), retention.get(f"when_{when}"))


def _get_block(attributes: JsonObject, name: str) -> JsonObject:
    """Return a nested block, which providers write as an object or a single-element list."""
    block = attributes.get(name)
    return mapping_or_empty(block) or mapping_or_empty(next(iter(filter_mappings(block)), None))
