"""Install the CNI's NetworkPolicy agent so that it looks like a release of Terraform's Helm provider."""

import base64
import gzip
import json

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.units import rollout
from clusterspec.probes.outcomes import TimedOut
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

RELEASE = "flannel"
MANAGER = "terraform-provider-helm_v3.1.0_x5"
"""Helm names its field manager after the running program."""
_PODS = "/api/v1/namespaces/flux-system/pods"
_ARTIFACT_PORT = 9090


def install(lab: Lab) -> None:
    """Apply the objects and the Helm release Secret."""
    manifest = lab.render("cni_release.yaml", release=RELEASE)
    options = ("--server-side", "--force-conflicts", f"--field-manager={MANAGER}")
    lab.kubectl("apply", *options, "-f", "-", stdin=f"{manifest}\n---\n{_release_secret(manifest)}")


def _release_secret(manifest: str) -> str:
    release = {
        "name": RELEASE,
        "namespace": "kube-system",
        "version": 1,
        "info": {"status": "deployed", "description": "Install complete"},
        "chart": {"metadata": {"apiVersion": "v2", "name": RELEASE, "version": "0.1.0"}},
        "manifest": manifest,
    }
    packed = base64.b64encode(gzip.compress(json.dumps(release).encode(), mtime=0))
    metadata = {
        "name": f"sh.helm.release.v1.{RELEASE}.v1",
        "namespace": "kube-system",
        "labels": {"name": RELEASE, "owner": "helm", "status": "deployed", "version": "1"},
    }
    secret = {"apiVersion": "v1", "kind": "Secret", "type": "helm.sh/release.v1", "metadata": metadata}
    return json.dumps({**secret, "data": {"release": base64.b64encode(packed).decode()}})


def enforcement_problems(lab: Lab) -> tuple[str, ...]:
    """Check that source-controller is reachable from its own node and blocked from another; return any problems."""
    pods = lab.api().list("the pods of source-controller", _PODS, labelSelector="app=source-controller")
    if not (pods and (address := get_mapping(pods[0], "status").get("podIP"))):
        return ("source-controller has no address",)
    url, pod_node = f"http://{address}:{_ARTIFACT_PORT}/", get_mapping(pods[0], "spec")["nodeName"]
    other_node = next(host.name for host in lab.nodes if host.name != pod_node)
    responses = {node: http.get(lab.vantage(node), url, timeout=2.0) for node in (pod_node, other_node)}
    enforced = isinstance(responses[pod_node], http.Response) and isinstance(responses[other_node], TimedOut)
    return () if enforced else tuple(f"{url} from {node}: {response}" for node, response in responses.items())


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="cni_release",
        layer=Layer.INFRASTRUCTURE,
        needs=("nodes", "operator_access", "controller_manager", "scheduler"),
        start=install,
        gate=rollout.completion_gate("kube-system", "daemonset/flannel-agent"),
    ),
    Unit(
        name="network_policies",
        layer=Layer.SERVICES,
        needs=("flux", "cni_release"),
        gate=Gate(
            observe=enforcement_problems, expected="Flux' NetworkPolicies are enforced", timeouts="cni"
        ),
    ),
)
