"""An admission webhook that gives each pod an image that exists here: the real product's, or a generic stand-in.

It also bridges the versions of the real products to those that the repositories install.
"""

from __future__ import annotations

import base64
import copy
import json
import re
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

from clusterspec.lab.artifacts import pins

_STAND_IN = Path(__file__).with_name("stand_in.py").read_text()
_ENVOY_CONTROLLER = "gateway.envoyproxy.io/gatewayclass-controller"
_WEB_PORTS = (80, 443)
_PROBES = ("startupProbe", "readinessProbe", "livenessProbe")
_CA_FOLDER = "/mirror-ca"
_FLUX = ("source-controller", "kustomize-controller")
_SHORT_LEASE = tuple(
    f"--leader-election-{option}"
    for option in ("lease-duration=20s", "renew-deadline=15s", "retry-period=2s")
)
# The flags that the older releases of these programs share with the current ones, and those that they get here.
_FLAGS = {
    "notification-controller": ((), ()),
    "helm-controller": ((), ()),
    "cert-manager-controller": (
        ("--cluster-resource-namespace", "--leader-election-namespace"),
        _SHORT_LEASE,
    ),
    "cert-manager-cainjector": ((), ("--leader-elect=false",)),
    "cert-manager-webhook": (("--secure-port", "--dynamic-serving", "--healthz-port"), ()),
    "external-secrets": (("--concurrent",), ("--enable-push-secret-reconciler=false",)),
}
_ARGO_CD = {
    "application-controller": ("argocd-application-controller", "--repo-server-timeout-seconds=300"),
    "repo-server": ("argocd-repo-server",),
    "applicationset-controller": ("argocd-applicationset-controller",),
}


class Substitution:
    """Changes the objects of AdmissionReviews. `log` gets each original image with its replacement."""

    def __init__(self, ca: str, log: Callable[[str, str], None]) -> None:
        self._ca, self._log = ca, log
        lab = pins.load()
        self._versions = {pin.name: pin.version for pin in (*lab.conda_pins(), *lab.modules)}
        self._services = defaultdict(list)
        self._envoy_classes = set()

    def review(self, request: dict) -> dict:
        """Return the response to the request of an AdmissionReview."""
        original = request["object"]
        changed = copy.deepcopy(original)
        {
            "Pod": self._change_pod,
            "Service": self._change_service,
            "GatewayClass": self._change_gateway_class,
            "Gateway": self._change_gateway,
            "CustomResourceDefinition": _serve_former_version,
            "OCIRepository": _drop_verification,
            "StorageClass": _use_local_path,
        }[original["kind"]](changed, request.get("namespace", ""))
        patch = [
            {"op": "replace", "path": f"/{key}", "value": changed[key]}
            for key in original
            if changed[key] != original[key]
        ]
        encoded = {"patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(patch).encode()).decode()}
        return {"uid": request["uid"], "allowed": True, **(encoded if patch else {})}

    def _change_service(self, service: dict, namespace: str) -> None:
        spec = service["spec"]
        if (spec.get("selector") or {}).get("control-plane") == "envoy-gateway":
            # Envoy Gateway would create a Service for each Gateway. Its own one leads to the substitute instead.
            if not any(port["port"] in _WEB_PORTS for port in spec["ports"]):
                spec["ports"] += [{"name": f"web{port}", "port": port} for port in _WEB_PORTS]
            spec["type"] = "LoadBalancer"
        # A chart need not declare the ports of its containers.
        ports = [port.get("targetPort") or port["port"] for port in spec.get("ports") or ()]
        if spec.get("selector"):
            self._services[namespace].append((spec["selector"], ports))

    def _change_gateway_class(self, gateway_class: dict, _namespace: str) -> None:
        if gateway_class["spec"]["controllerName"] == _ENVOY_CONTROLLER:
            self._envoy_classes.add(gateway_class["metadata"]["name"])
            gateway_class["spec"] = {"controllerName": "traefik.io/gateway-controller"}

    def _change_gateway(self, gateway: dict, _namespace: str) -> None:
        spec = gateway["spec"]
        if spec["gatewayClassName"] in self._envoy_classes or "envoy" in spec["gatewayClassName"]:
            web = [listener for listener in spec["listeners"] if listener["port"] in _WEB_PORTS]
            gateway["spec"] = {
                "gatewayClassName": spec["gatewayClassName"],
                "listeners": web or spec["listeners"],
            }

    def _change_pod(self, pod: dict, namespace: str) -> None:
        spec, labels = pod["spec"], pod["metadata"].get("labels") or {}
        containers = [*spec.get("initContainers", ()), *spec["containers"]]
        foreign = [item for item in containers if not item["image"].startswith("clusterspec.lab/")]
        if not foreign:
            return
        ports = {
            port
            for selector, targets in self._services[namespace]
            if selector.items() <= labels.items()
            for port in targets
        }
        for container in foreign:
            is_server = container.get("restartPolicy") == "Always" or (
                spec["restartPolicy"] == "Always" and any(container is item for item in spec["containers"])
            )
            original = container["image"]
            product = self._use_product(container, pod, namespace) if is_server else ""
            if not product:
                _use_stand_in(container, ports if is_server else None)
            container["imagePullPolicy"] = "Never"
            _relax_probes(container)
            self._log(original, product or "stand-in")
        context = spec.setdefault("securityContext", {})
        context.setdefault("runAsUser", 65532)
        sysctl = {"name": "net.ipv4.ip_unprivileged_port_start", "value": "0"}
        if not spec.get("hostNetwork") and sysctl not in context.setdefault("sysctls", []):
            context["sysctls"].append(sysctl)
        for volume in spec.get("volumes", ()):
            if volume.pop("image", None):
                volume["emptyDir"] = {}
            # A Job of the chart, which is a stand-in here, would generate the certificate of a webhook.
            if volume.get("secret", {}).get("secretName", "").endswith("-admission"):
                volume["secret"]["optional"] = True

    def _use_product(self, container: dict, pod: dict, namespace: str) -> str:  # noqa: C901
        """Run the real program of a container, and return its name; "" if it is not available."""
        repository = container["image"].partition("@")[0].rsplit(":", 1)[0]
        name, arguments = repository.rpartition("/")[2], container.get("args") or []
        component = (pod["metadata"].get("labels") or {}).get("app.kubernetes.io/name", "")
        image, version = name, self._versions.get("cert-manager" if name.startswith("cert-") else name)
        if name in _FLUX:
            container["args"] = [word for word in arguments if not word.startswith("--enable-leader")]
            # Before release 1.9, a variable without a value was no error.
            if name == "kustomize-controller" and re.search(r":v1\.[0-8]\.", container["image"]):
                container["args"].append("--feature-gates=StrictPostBuildSubstitutions=false")
            self._trust_mirror(container, pod)
        elif name in _FLAGS and not {"webhook", "certcontroller"} & {*arguments}:
            kept, added = _FLAGS[name]
            container["args"] = [*(word for word in arguments if word.startswith(kept)), *added]
            if name == "helm-controller":
                image = "helm-controller-stand-in"
                version = self._versions[image]
            if name != "cert-manager-webhook":
                container.pop("readinessProbe", None)
        elif name == "traefik":
            # Plugins are downloaded at the start.
            container["args"] = [word for word in arguments if not word.startswith("--experimental.plugins")]
        elif repository.endswith("envoyproxy/gateway"):
            service = {"name": "envoy-gateway", "namespace": namespace}
            image, version = "traefik", self._versions["traefik"]
            _run_traefik(
                container,
                pod,
                [f"kubernetesgateway.statusaddress.service.{k}={v}" for k, v in service.items()],
            )
        elif repository.endswith("ingress-nginx/controller"):
            flags = dict(word.removeprefix("--").partition("=")[::2] for word in arguments)
            image, version = "traefik", self._versions["traefik"]
            options = ("controller-class", "ingress-class", "publish-service")
            providers = [
                f"kubernetesingressnginx.{key.replace('-', '')}={flags[key]}"
                for key in options
                if key in flags
            ]
            _run_traefik(container, pod, providers)
            container.pop("lifecycle", None)
        elif name == "argocd" and (role := component.removeprefix("argocd-")) in _ARGO_CD:
            image, version = "argocd-with-helm", "v3.1.16"
            container.update(command=["argocd", *_ARGO_CD[role]], args=[])
            container["env"] = [*container.get("env", ()), {"name": "ARGOCD_GPG_ENABLED", "value": "false"}]
            container.pop("readinessProbe", None)
            self._trust_mirror(container, pod)
        elif name == "redis" and component.endswith("argocd-redis"):
            image, version = "argocd-with-helm", "v3.1.16"
            container.update(command=["redis-server", "--save", "", "--protected-mode", "no"], args=[])
            container.pop("readinessProbe", None)
        else:
            return ""
        if not image.startswith("argocd"):
            container.pop("command", None)
        container["image"] = f"clusterspec.lab/{image}:{version}"
        return f"{image}:{version}"

    def _trust_mirror(self, container: dict, pod: dict) -> None:
        pod["metadata"].setdefault("annotations", {})["mirror-ca"] = self._ca
        item = {"path": "ca.crt", "fieldRef": {"fieldPath": "metadata.annotations['mirror-ca']"}}
        pod["spec"].setdefault("volumes", []).append({"name": "mirror-ca", "downwardAPI": {"items": [item]}})
        container.setdefault("volumeMounts", []).append({"name": "mirror-ca", "mountPath": _CA_FOLDER})
        for name in ("SSL_CERT_FILE", "GIT_SSL_CAINFO"):
            container.setdefault("env", []).append({"name": name, "value": f"{_CA_FOLDER}/ca.crt"})


def _run_traefik(container: dict, pod: dict, providers: list[str]) -> None:
    container["args"] = [
        *("--global.checknewversion=false", "--entrypoints.port443.http.tls=true"),
        *(f"--entrypoints.port{port}.address=:{port}" for port in _WEB_PORTS),
        *(f"--providers.{option}" for option in providers),
    ]
    container["readinessProbe"] = {"tcpSocket": {"port": 80}}
    # A Job of the chart, which is a stand-in here, would generate the certificates.
    for volume in pod["spec"].get("volumes", ()):
        volume.get("secret", {})["optional"] = True


def _use_stand_in(container: dict, ports: set | None) -> None:
    """Answer on these and the container's ports, or exit at once if `ports` is None."""
    container.update(image="clusterspec.lab/stand-in:2.36", command=["/bin/true"], args=[])
    container.pop("lifecycle", None)
    if ports is None:
        return
    numbers = ports | {port["containerPort"] for port in container.get("ports", ())}
    for key in _PROBES:
        probe = container.pop(key, {})
        if handler := probe.get("httpGet") or probe.get("tcpSocket"):
            numbers.add(handler["port"])
            container[key] = {"tcpSocket": {"port": handler["port"]}}
    container["command"] = ["/usr/bin/python3.11", "-I", "-S", "-c", _STAND_IN]
    container["args"] = [str(port) for port in numbers if isinstance(port, int)]
    for name, field in (("NAMESPACE", "namespace"), ("POD", "name")):
        source = {"fieldRef": {"fieldPath": f"metadata.{field}"}}
        container.setdefault("env", []).append({"name": f"STAND_IN_{name}", "valueFrom": source})


def _relax_probes(container: dict) -> None:
    """On a busy machine, a slow response must not restart a container."""
    container.pop("livenessProbe", None)
    container.pop("startupProbe", None)
    if probe := container.get("readinessProbe"):
        probe.update(initialDelaySeconds=0, periodSeconds=3, timeoutSeconds=5, failureThreshold=10)


def _serve_former_version(definition: dict, _namespace: str) -> None:
    """The lab's External Secrets watches v1beta1, which has the fields of v1."""
    spec = definition["spec"]
    current = next((version for version in spec["versions"] if version["name"] == "v1"), None)
    if spec["group"] == "external-secrets.io" and current:
        spec["versions"] = [current, {**current, "name": "v1beta1", "storage": False}]
        spec["conversion"] = {"strategy": "None"}


def _use_local_path(storage_class: dict, _namespace: str) -> None:
    if storage_class["provisioner"] == "openebs.io/local":
        storage_class["provisioner"] = "rancher.io/local-path"


def _drop_verification(source: dict, _namespace: str) -> None:
    """The charts are packaged from their sources, so they have other digests and no signature."""
    source["spec"].pop("verify", None)
    source["spec"].get("ref", {}).pop("digest", None)
