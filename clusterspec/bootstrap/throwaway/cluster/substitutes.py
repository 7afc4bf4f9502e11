"""Give the cluster what the plan counts on: node labels, volumes that behave like the originals, and an ingress."""

import contextlib
from typing import Any

from clusterspec.bootstrap.repository.simulation.steps import CRD, Target
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.cluster import installing, substitute_ingress
from clusterspec.bootstrap.throwaway.cluster.engines import Engine
from clusterspec.bootstrap.throwaway.cluster.surroundings import send
from clusterspec.bootstrap.throwaway.planning.entrances import CLASS_KINDS
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.planning.prerequisites import GATEWAY_GROUP
from clusterspec.bootstrap.throwaway.planning.viability import KIND_STORAGE_CLASS
from clusterspec.bootstrap.throwaway.rewrite import yaml_files
from clusterspec.bootstrap.throwaway.rewrite.trimming import VOLUME_FOLDER
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

_SELECTED_NODE = "volume.kubernetes.io/selected-node"
_GATEWAY_CRD = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gateways.{GATEWAY_GROUP}"
_DOWNLOAD_SECONDS = 300.0


class Substitutes:
    """Adapts a new cluster to a plan."""

    def __init__(self, api: Api, plan: Plan, settings: Throwaway) -> None:
        self._api, self._plan, self._settings = api, plan, settings
        self._node = ""
        self._classes = {target for target in plan.selection.substituted if target.kind in CLASS_KINDS}
        originals = [obj for obj in plan.original.objects if obj.kind == "StorageClass"]
        late = {obj.name for obj in originals if obj.get("volumeBindingMode") == "WaitForFirstConsumer"}
        self._immediate_classes = {*plan.storage_classes} - late
        # kind's own class takes the place of the default, which is probably one of these.
        if self._immediate_classes:
            self._immediate_classes.add(KIND_STORAGE_CLASS)

    def prepare(self, workspace: Workspace, engine: Engine) -> None:
        """Label the nodes, and create the folders and CRDs. Raises UserError and CannotObserve."""
        for node in self._api.list("the nodes", "/api/v1/nodes"):
            name = node["metadata"]["name"]
            if not (self._node and get_mapping(node, "spec").get("taints")):
                self._node = name
            if labels := {**self._plan.node_labels}:
                send(self._api, "PATCH", f"/api/v1/nodes/{name}", {"metadata": {"labels": labels}})
        if engine.is_kind and (folders := list_volume_folders(self._plan)):
            # The kubelet would create them for root alone, and it ignores fsGroup for a hostPath.
            engine.run_on_nodes(["mkdir", "-p", "-m", "0777", *folders])
        if Target(CRD, "", GATEWAY_GROUP) in self._plan.selection.substituted:
            _install_gateway_api(workspace)

    def update(self) -> None:
        """Start the ingress once its CRDs exist, and bind new PVCs. A failed request is repeated at the next call."""
        with contextlib.suppress(CannotObserve):
            self._start_ingress()
        with contextlib.suppress(CannotObserve):
            self._bind_pvcs()

    def _start_ingress(self) -> None:
        if not self._classes:
            return
        version = ""
        if any(target.kind == "GatewayClass" for target in self._classes):
            if not (crd := self._api.get("the CRD of Gateways", _GATEWAY_CRD, optional=True)):
                return
            version = get_mapping(crd, "metadata", "annotations").get(f"{GATEWAY_GROUP}/bundle-version", "")
        image = self._settings.ingress_image or substitute_ingress.choose_image(version)
        for path, manifest in substitute_ingress.build_requests(
            self._classes, self._plan.deployment.objects, image
        ):
            send(self._api, "POST", path, manifest)
        self._classes.clear()

    def _bind_pvcs(self) -> None:
        """Local volumes wait for their first pod, unless a node is selected as the scheduler would do it."""
        for pvc in (
            self._api.list("the PVCs", "/api/v1/persistentvolumeclaims") if self._immediate_classes else ()
        ):
            metadata, spec = pvc["metadata"], get_mapping(pvc, "spec")
            is_waiting = not spec.get("volumeName") and _SELECTED_NODE not in get_mapping(
                metadata, "annotations"
            )
            if is_waiting and spec.get("storageClassName") in self._immediate_classes:
                path = f"/api/v1/namespaces/{metadata['namespace']}/persistentvolumeclaims/{metadata['name']}"
                send(self._api, "PATCH", path, {"metadata": {"annotations": {_SELECTED_NODE: self._node}}})


def list_volume_folders(plan: Plan) -> list[str]:
    """Return the folders on the node that replace network volumes."""
    bodies: list[Any] = [obj.body for obj in plan.deployment.objects]
    bodies += (release.values for release in plan.deployment.releases)
    paths = (str(get(mapping, "hostPath", "path")) for mapping in yaml_files.iter_nested_mappings(bodies))
    return sorted({path for path in paths if path.rpartition("/")[0] == VOLUME_FOLDER and "/.." not in path})


def _install_gateway_api(workspace: Workspace) -> None:
    url = substitute_ingress.GATEWAY_API_URL
    try:
        command = ["kubectl", "create", "--dry-run=client", "--output=yaml", f"--filename={url}"]
        text = workspace.run(command, workspace.build_environment(), _DOWNLOAD_SECONDS)
    except UserError as error:
        raise UserError(
            f"the CRDs of the Gateway API cannot be fetched from {url}: {error.says}",
            'add a copy of that file to throwaway.steps: { manifests = "FILE" }',
        ) from None
    manifests = yaml_files.iter_manifests(yaml_files.parse(text))
    installing.apply_manifests(workspace, (manifest for manifest in manifests if manifest.get("kind") == CRD))
