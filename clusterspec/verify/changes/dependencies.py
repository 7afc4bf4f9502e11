"""Builds the dependency graph of a cluster: the objects that each object needs.

The graph is saved with each run, so that a failure can be linked to a change in a dependency.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import get_containers, get_owner, get_pod_template
from clusterspec.check.health.ingress import routes
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references.index import ROUTE_KINDS, ReferenceIndex
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches

CONTROLLER_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_BUILT_IN_API_GROUP = re.compile(r"|apps|batch|policy|autoscaling|(?!gateway\.|snapshot\.)[a-z.]+\.k8s\.io")
_WRITE_VERBS = frozenset({"*", "update", "patch"})
# Matches a field that selects objects of one kind, such as serviceMonitorSelector or ruleSelector.
_KIND_SELECTOR_FIELD = re.compile(r"(\w+?)(?<!Namespace)Selector")


def get_custom_api_group(item: JsonObject) -> str:
    """Return the API group of a custom resource; "" for any other object."""
    group = str(item.get("apiVersion") or "").rpartition("/")[0]
    return "" if _BUILT_IN_API_GROUP.fullmatch(group) else group


def find_names_in_args(item: JsonObject) -> set[str]:
    """Return possible object names in container args, such as nginx in ``--configmap=ingress/nginx``."""
    arguments = (
        word for container in get_containers(get_pod_template(item)) for word in container.get("args") or ()
    )
    return {re.split(r"[=/]", str(word))[-1] for word in arguments}


class Dependencies:
    """The dependencies between the objects of a snapshot.

    Attributes:
        controllers: for each API group, the workloads whose RBAC rules explicitly grant write access to it.

    """

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._references = snapshot.derived(ReferenceIndex)
        self._bindings = defaultdict[Ref, list[Ref]](list)
        self._custom_resources = defaultdict[str, list[Ref]](list)
        for kind in ("RoleBinding", "ClusterRoleBinding"):
            for binding, item in snapshot.of(kind).items():
                for subject in filter_mappings(item.get("subjects")):
                    namespace = str(subject.get("namespace") or binding.namespace)
                    subject_ref = Ref(str(subject.get("kind")), namespace, str(subject.get("name")))
                    self._bindings[subject_ref].append(binding)
        for ref, item in snapshot.objects.items():
            if group := get_custom_api_group(item):
                self._custom_resources[group].append(ref)
        self.controllers = self._find_controllers()

    def calls(self, ref: Ref) -> list[Ref]:
        """Return the Services whose hostnames appear in an object's configuration."""
        references = self._references.of.get(ref, ())
        return [
            reference.target
            for reference in references
            if reference.target.kind == "Service" and reference.need == "perhaps"
        ]

    def uses(self, ref: Ref) -> Iterator[Ref]:
        """Yield the objects that an object needs or is configured by, except the Services it calls."""
        snapshot, item, called = self._snapshot, self._snapshot.get(ref), self.calls(ref)
        for reference in self._references.of.get(ref, ()):
            if reference.target not in called and reference.role != "prerequisite":
                yield reference.target
        yield from self._references.makers.get(ref, ())
        if parent := get_owner(snapshot, ref):
            yield parent
        if ref.kind == "Service":
            yield from Service(snapshot, ref).workloads()
        elif ref.kind in ROUTE_KINDS or ref.kind == "Gateway":
            yield from routes.find_controller_services(snapshot, ref)
        elif ref.kind == "ServiceAccount":
            yield from self._bindings.get(ref, ())
        if pod := get_pod_template(item):
            yield from self._find_workload_dependencies(ref, pod)
        yield from self._find_selected_objects(ref, item)
        yield from self._find_attachments(ref)

    def _find_workload_dependencies(self, ref: Ref, pod: JsonObject) -> Iterator[Ref]:
        snapshot = self._snapshot
        if ref not in self._references.of:  # the workload currently has no pods
            yield from (
                reference.target
                for reference in list_pod_references(snapshot, ref.namespace, pod)
                if reference.need != "perhaps"
            )
        for kind in ("LimitRange", "ResourceQuota"):
            yield from snapshot.of(kind, ref.namespace)
        for kind, field in (("NetworkPolicy", "podSelector"), ("CiliumNetworkPolicy", "endpointSelector")):
            for policy, item in snapshot.of(kind, ref.namespace).items():
                if selector_matches(mapping_or_empty(item, "spec", field), labels_of(pod)):
                    yield policy

    def _find_attachments(self, ref: Ref) -> Iterator[Ref]:
        """Yield the autoscalers and Gateway API policies that target an object."""
        for other, reference in self._references.to.get(ref, ()):
            if reference.role in {"scale-target", "policy-target"}:
                yield other

    def _find_selected_objects(self, ref: Ref, item: JsonObject) -> Iterator[Ref]:
        """Yield the objects that a custom resource selects, such as the rules of a Prometheus."""
        group, spec = get_custom_api_group(item), mapping_or_empty(item, "spec")
        for field in spec if group else ():
            match = _KIND_SELECTOR_FIELD.fullmatch(field)
            if not (match and isinstance(spec[field], dict)):
                continue
            selector, spans_namespaces = mapping_or_empty(spec, field), f"{match[1]}NamespaceSelector" in spec
            for other in self._custom_resources[group]:
                has_kind = other.kind.lower().endswith(match[1].lower())
                is_in_scope = spans_namespaces or other.namespace == ref.namespace
                if (
                    has_kind
                    and is_in_scope
                    and selector_matches(selector, labels_of(self._snapshot.get(other)))
                ):
                    yield other

    def _find_controllers(self) -> Mapping[str, tuple[Ref, ...]]:
        writers = defaultdict[str, dict[Ref, None]](dict)
        for kind in CONTROLLER_KINDS:
            for workload, item in self._snapshot.of(kind).items():
                service_account = (
                    mapping_or_empty(get_pod_template(item), "spec").get("serviceAccountName") or "default"
                )
                for rule in self._list_rbac_rules(Ref("ServiceAccount", workload.namespace, service_account)):
                    if not _WRITE_VERBS.isdisjoint(rule.get("verbs") or ()):
                        for group in rule.get("apiGroups") or ():
                            writers[group][workload] = None
        return {
            group: tuple(writers[group])
            for group in sorted(writers)
            if not _BUILT_IN_API_GROUP.fullmatch(group) and group != "*"
        }

    def _list_rbac_rules(self, service_account: Ref) -> Iterator[JsonObject]:
        for binding in self._bindings.get(service_account, ()):
            for role in self._references.of.get(binding, ()):
                yield from filter_mappings(self._snapshot.get(role.target).get("rules"))
