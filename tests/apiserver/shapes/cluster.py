"""Fills an API server with a healthy cluster. No controller runs, so each object comes with its status."""

import base64
import hashlib
from datetime import UTC, datetime, timedelta
from itertools import count

import requests
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.probes.waiting import Timeouts, eventually
from tests.apiserver.server import ADMIN

DOMAIN = "home.example"
CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
GATEWAY_API = "gateway.networking.k8s.io/v1"
CERT_MANAGER = "cert-manager.io/v1"
_ANY = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}


def ago(**length):
    return (datetime.now(UTC) - timedelta(**length)).strftime("%Y-%m-%dT%H:%M:%SZ")


EARLIER = ago(days=3)


def condition(kind, status="True", reason="Succeeded"):
    said = {"type": kind, "status": status, "reason": reason, "message": ""}
    return said | {"lastTransitionTime": EARLIER, "observedGeneration": 1}


def plural(kind):
    name = kind.lower()
    if name.endswith("y") and not name.endswith("ay"):
        return f"{name[:-1]}ies"
    return f"{name}es" if name.endswith("s") else f"{name}s"


def secret_variable(name, secret, key):
    return {"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}


class Cluster:
    """Objects are named "NAMESPACE/NAME", or "NAME" outside namespaces. pod_prefix: of the pods' addresses."""

    def __init__(self, server, pod_prefix="10.42"):
        self.server, self.pod_prefix = server, pod_prefix
        self.nodes, self.namespaces, self._hosts = [], set(), count(10)
        self._session = requests.Session()
        self._session.trust_env, self._session.verify = False, str(server.authority)
        self._session.headers["Authorization"] = f"Bearer {server.tokens[ADMIN]}"

    def close(self):
        self._session.close()

    def _send(self, method, path, body, manager="controller"):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        url, headers = f"{self.server.url}{path}?fieldManager={manager}", {"Content-Type": kind}
        answer = self._session.request(method, url, json=body, headers=headers, timeout=60)
        assert answer.ok, f"{path}: {answer.text}"
        return answer.json()

    def path(self, version, kind, place):
        namespace, _, name = place.rpartition("/")
        group = "/api/v1" if version == "v1" else f"/apis/{version}"
        return f"{group}{namespace and f'/namespaces/{namespace}'}/{plural(kind)}/{name}"

    def create(
        self, version, kind, place, status=None, *, metadata=None, owner=None, manager="controller", **fields
    ):
        namespace, _, name = place.rpartition("/")
        self._provide(namespace)
        metadata = {"name": name, **(metadata or {})}
        if owner:
            known = {key: owner["metadata"][key] for key in ("name", "uid")}
            kinds = {key: owner[key] for key in ("apiVersion", "kind")}
            metadata["ownerReferences"] = [known | kinds | {"controller": True}]
        path = self.path(version, kind, place)
        body = {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}
        made = self._send("POST", path.rpartition("/")[0], body, manager)
        return self._send("PATCH", f"{path}/status", {"status": status}) if status else made

    def patch(self, version, kind, place, **fields):
        return self._send("PATCH", self.path(version, kind, place), fields)

    def ready(self, version, kind, place, spec, status=None, **more):
        """Create a custom resource with the condition Ready."""
        said = {"observedGeneration": 1, "conditions": [condition("Ready")], **(status or {})}
        return self.create(version, kind, place, said, spec=spec, **more)

    def _provide(self, namespace):
        if namespace and namespace not in self.namespaces:
            self.namespaces.add(namespace)
            if namespace not in {"default", "kube-system"}:
                self.create("v1", "Namespace", namespace)
            self.create("v1", "ServiceAccount", f"{namespace}/default")

    def define(self, version, namespaced="", cluster_wide=""):
        """Let the server store these custom kinds."""
        group, _, name = version.partition("/")
        versions = [
            {"name": name, "served": True, "storage": True, "schema": _ANY, "subresources": {"status": {}}}
        ]
        scopes = dict.fromkeys(namespaced.split(), "Namespaced") | dict.fromkeys(
            cluster_wide.split(), "Cluster"
        )
        for kind, scope in scopes.items():
            names = {"kind": kind, "plural": plural(kind)}
            self.create(
                "apiextensions.k8s.io/v1",
                "CustomResourceDefinition",
                f"{plural(kind)}.{group}",
                metadata={"annotations": {"api-approved.kubernetes.io": "unapproved, a test"}},
                spec={"group": group, "scope": scope, "names": names, "versions": versions},
            )
        eventually(
            lambda: self._session.get(f"{self.server.url}/apis/{version}", timeout=60).text,
            lambda served: all(f'"{plural(kind)}"' in served for kind in scopes),
            expected=f"{version} is served",
            timeouts=Timeouts(60, every=0.02),
        )

    def node(self, name, *addresses, system, kubelet, control_plane=False, tainted=False, pod_range=True):
        labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
        room = {"cpu": "8", "memory": "32Gi", "pods": "110"}
        status = {
            "capacity": room,
            "allocatable": room,
            "addresses": [{"type": "InternalIP", "address": address} for address in addresses],
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": EARLIER}],
            "nodeInfo": {"kubeletVersion": kubelet, "osImage": system},
        }
        spec = {"podCIDR": f"10.42.{len(self.nodes)}.0/24"} if pod_range else {}
        labels |= {CONTROL_PLANE: ""} if control_plane else {}
        self.create("v1", "Node", name, status, metadata={"labels": labels}, spec=spec)
        # The API server taints a new node as not ready, and no controller lifts that.
        taints = [{"key": CONTROL_PLANE, "effect": "NoSchedule"}] if tainted else None
        made = self.patch("v1", "Node", name, spec={"taints": taints})
        self.nodes += [] if tainted else [name]
        return made

    def secret(self, place, *keys, **more):
        data = {key: hashlib.sha256(f"{place}{key}".encode()).hexdigest()[:24] for key in keys}
        return self.create("v1", "Secret", place, stringData=data, **more)

    def pod(self, place, spec, node, labels=None, owner=None):
        address = (
            f"{self.pod_prefix}.{self.nodes.index(node) if node in self.nodes else 0}.{next(self._hosts)}"
        )
        running = {
            "ready": True,
            "started": True,
            "restartCount": 0,
            "state": {"running": {"startedAt": EARLIER}},
        }
        status = {
            "phase": "Running",
            "podIP": address,
            "startTime": EARLIER,
            "conditions": [
                {"type": kind, "status": "True", "lastTransitionTime": EARLIER}
                for kind in ("PodScheduled", "Initialized", "ContainersReady", "Ready")
            ],
            "containerStatuses": [
                {"name": container["name"], "image": container["image"], "imageID": "", **running}
                for container in spec["containers"]
            ],
        }
        metadata, placed = {"labels": labels or {}}, spec | {"nodeName": node}
        return self.create("v1", "Pod", place, status, metadata=metadata, owner=owner, spec=placed)

    def workload(self, place, image, *, kind="Deployment", replicas=1, labels=None, claim="", port=0, **more):
        """Create it with its pods, and with a port its Service.

        more: `container` and `pod` with further fields of these; `address` of a load balancer.
        """
        name = place.partition("/")[2]
        labels = labels or {"app.kubernetes.io/name": name}
        container = {"name": name, "image": f"registry.{DOMAIN}/{image}:1.2.3", **more.get("container", {})}
        container["ports"] = [{"name": "http", "containerPort": port}] if port else []
        pod = {"containers": [container], **more.get("pod", {})}
        if claim:
            pod["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]
            container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        homes = self.nodes if kind == "DaemonSet" else self.nodes[:1] * replicas
        owner = self._controller(kind, place, labels, pod, len(homes))
        pods = [self.pod(f"{place}-{number}", pod, node, labels, owner) for number, node in enumerate(homes)]
        if port:
            self._service(place, labels, port, pods, more.get("address"))
        return pods

    def _controller(self, kind, place, labels, pod, number):
        spec = {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
        }
        counts, metadata = (
            ("replicas", "readyReplicas", "availableReplicas", "updatedReplicas"),
            {"labels": labels},
        )
        if kind == "DaemonSet":
            counts = ("desiredNumberScheduled", "currentNumberScheduled", "updatedNumberScheduled")
            counts += ("numberReady", "numberAvailable")
        else:
            spec["replicas"] = number
        status = {"observedGeneration": 1, **dict.fromkeys(counts, number)}
        made = self.create("apps/v1", kind, place, status, metadata=metadata, spec=spec)
        if kind != "Deployment":
            return made
        return self.create(
            "apps/v1", "ReplicaSet", f"{place}-5d9c7", status, metadata=metadata, owner=made, spec=spec
        )

    def _service(self, place, labels, port, pods, address):
        ports = [{"name": "http", "port": 443 if address else port, "targetPort": port}]
        spec = {"type": "LoadBalancer" if address else "ClusterIP", "selector": labels, "ports": ports}
        status = {"loadBalancer": {"ingress": [{"ip": address}]}} if address else None
        self.create("v1", "Service", place, status, metadata={"labels": labels}, spec=spec)
        endpoints = [
            {
                "addresses": [pod["status"]["podIP"]],
                "conditions": {"ready": True},
                "targetRef": {"kind": "Pod", **{key: pod["metadata"][key] for key in ("namespace", "name")}},
            }
            for pod in pods
        ]
        self.create(
            "discovery.k8s.io/v1",
            "EndpointSlice",
            place,
            metadata={"labels": {"kubernetes.io/service-name": place.partition("/")[2]}},
            addressType="IPv4",
            endpoints=endpoints,
            ports=[{"name": "http", "port": port}],
        )

    def storage_class(self, name, provisioner, *, default=True):
        """Its volumes are deleted with their claims."""
        annotations = {"storageclass.kubernetes.io/is-default-class": str(default).lower()}
        self.create(
            "storage.k8s.io/v1",
            "StorageClass",
            name,
            metadata={"annotations": annotations},
            provisioner=provisioner,
        )

    def claim(self, place, class_name, mode="ReadWriteOnce"):
        namespace, _, name = place.partition("/")
        size, shared = {"storage": "5Gi"}, {"accessModes": [mode], "storageClassName": class_name}
        source = {
            "csi": {"driver": f"csi.{DOMAIN}", "volumeHandle": name},
            "persistentVolumeReclaimPolicy": "Delete",
        }
        volume = shared | source | {"capacity": size, "claimRef": {"namespace": namespace, "name": name}}
        self.create("v1", "PersistentVolume", f"pvc-{name}", {"phase": "Bound"}, spec=volume)
        claim = shared | {"volumeName": f"pvc-{name}", "resources": {"requests": size}}
        self.create("v1", "PersistentVolumeClaim", place, {"phase": "Bound", "capacity": size}, spec=claim)

    def guard(self, place, labels, owner=None):
        """Create the budget by which an operator keeps its one pod until it has moved the work elsewhere."""
        spec = {"minAvailable": 1, "selector": {"matchLabels": labels}}
        status = {"currentHealthy": 1, "desiredHealthy": 1, "expectedPods": 1, "observedGeneration": 1}
        self.create("policy/v1", "PodDisruptionBudget", place, status, owner=owner, spec=spec)

    def ingress_class(self, name, controller, *, default=True):
        metadata = {"annotations": {"ingressclass.kubernetes.io/is-default-class": "true"} if default else {}}
        self.create(
            "networking.k8s.io/v1", "IngressClass", name, metadata=metadata, spec={"controller": controller}
        )

    def ingress(self, place, class_name, address, port, secret=""):
        name = place.partition("/")[2]
        backend = {"service": {"name": name, "port": {"number": port}}}
        paths = [{"path": "/", "pathType": "Prefix", "backend": backend}]
        spec = {
            "ingressClassName": class_name,
            "rules": [{"host": f"{name}.{DOMAIN}", "http": {"paths": paths}}],
        }
        spec |= {"tls": [{"hosts": [f"{name}.{DOMAIN}"], "secretName": secret}]} if secret else {}
        status = {"loadBalancer": {"ingress": [{"ip": address}]}}
        self.create("networking.k8s.io/v1", "Ingress", place, status, spec=spec)

    def cert_manager(self, solver):
        """Install it with the ClusterIssuer "production"."""
        self.define(CERT_MANAGER, "Issuer Certificate CertificateRequest", "ClusterIssuer")
        self.define("acme.cert-manager.io/v1", "Challenge Order")
        self.workload("cert-manager/cert-manager", "jetstack/cert-manager-controller", port=9402)
        self.secret("cert-manager/account", "tls.key")
        acme = {"server": f"https://acme.{DOMAIN}/directory", "privateKeySecretRef": {"name": "account"}}
        self.ready(CERT_MANAGER, "ClusterIssuer", "production", {"acme": acme | {"solvers": [solver]}})

    def certificate(self, place, *names):
        """Create a Certificate, and its Secret of the same name."""
        name, (chain, key) = place.partition("/")[2], _self_signed(names)
        data = {"tls.crt": base64.b64encode(chain).decode(), "tls.key": base64.b64encode(key).decode()}
        metadata = {"annotations": {"cert-manager.io/certificate-name": name}}
        self.create("v1", "Secret", place, metadata=metadata, type="kubernetes.io/tls", data=data)
        spec = {
            "secretName": name,
            "dnsNames": names,
            "issuerRef": {"kind": "ClusterIssuer", "name": "production"},
        }
        dates = {"notBefore": EARLIER, "notAfter": ago(days=-80), "renewalTime": ago(days=-50)}
        self.ready(CERT_MANAGER, "Certificate", place, spec, dates)


def _self_signed(names):
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, names[0])])
    builder = x509.CertificateBuilder(subject, subject, key.public_key(), 1)
    builder = builder.not_valid_before(now - timedelta(days=3)).not_valid_after(now + timedelta(days=80))
    builder = builder.add_extension(x509.SubjectAlternativeName(map(x509.DNSName, names)), critical=False)
    pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain)
    return builder.sign(key, hashes.SHA256()).public_bytes(pem), private
