"""The small probes that the specification's own steps brought with them."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.probes import planned
from clusterspec.probes.cluster import access, edits, leadership, objects, stale_status, usage
from clusterspec.probes.cluster.access import Allowed, Denied, Identity
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.objects import Changes
from clusterspec.probes.network import address_requests, greeting, routes
from clusterspec.probes.network.greeting import Greeting
from clusterspec.probes.network.routes import Hop, NetworkPath, NoRoute
from clusterspec.probes.outcomes import CannotObserve, Malformed, Refused
from clusterspec.probes.pki import certificates
from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.probes.workloads import workload_images
from tests.unit.probes.servers import WebServer


def listed(*items: dict[str, Any]) -> tuple[int, dict[str, Any]]:
    return 200, {"kind": "List", "metadata": {}, "items": list(items)}


def forbidden(message: str) -> tuple[int, dict[str, Any]]:
    return 403, {"kind": "Status", "reason": "Forbidden", "message": message}


# --- access


def test_node_access_is_checked_by_an_impersonated_dry_run(api: Api, web: WebServer) -> None:
    path = "/api/v1/nodes/worker1?dryRun=All"
    web.replies[path] = forbidden('node "worker0" is not allowed to modify node "worker1"')
    assert access.may_annotate_node(api, Identity.of_node("worker0"), "worker1") == Denied(403)
    web.replies["/api/v1/nodes/worker0?dryRun=All"] = 200, {"kind": "Node"}
    allowed = access.may_annotate_node(api, Identity.of_node("worker0"), "worker0")
    assert isinstance(allowed, Allowed)
    assert (allowed.identity, allowed.path) == (Identity.of_node("worker0"), "/api/v1/nodes/worker0")
    method, asked, headers, _body = web.asked[0]
    headers = {key.lower(): value for key, value in headers.items()}
    assert (method, asked) == ("PATCH", path)
    assert headers["impersonate-user"] == "system:node:worker0"
    assert headers["impersonate-group"] == "system:nodes"
    assert headers["authorization"] == "Bearer s3cr3t"


def test_an_access_check_without_an_identity_sends_no_impersonation_header(api: Api, web: WebServer) -> None:
    web.replies["/api/v1/secrets?limit=1"] = listed()
    assert access.may_read_secrets(api) == Allowed()
    assert not [key for key in web.asked[0][2] if key.lower().startswith("impersonate")]


@pytest.mark.parametrize(
    "reply",
    [
        forbidden('User "viewer" cannot impersonate resource "users"'),
        (500, {"kind": "Status", "message": "etcdserver: no leader"}),
    ],
)
def test_an_access_check_is_unknown_if_impersonation_is_forbidden_or_the_api_fails(
    api: Api, web: WebServer, reply: tuple[int, Any]
) -> None:
    web.replies["/api/v1/secrets?limit=1"] = reply
    with pytest.raises(CannotObserve):
        access.may_read_secrets(api, Identity.of_account("default", "default"))


# --- address requests


def test_requested_load_balancer_addresses_are_read_from_annotations_and_the_spec(
    api: Api, web: WebServer
) -> None:
    def service(name: str, annotations: dict[str, str], **spec: Any) -> dict[str, Any]:
        given = {"loadBalancer": {"ingress": [{"ip": "10.0.3.2"}]}}
        metadata = {"name": name, "namespace": "ns", "annotations": annotations or None}
        return {"metadata": metadata, "spec": {"type": "LoadBalancer", **spec}, "status": given}

    web.replies["/api/v1/services?limit=500"] = listed(
        service("a", {}),
        service("b", {"metallb.io/address-pool": "ingress-pool"}),
        service("c", {"metallb.universe.tf/loadBalancerIPs": "10.0.3.2"}),
        service("d", {}, loadBalancerIP="10.0.3.2"),
        {"metadata": {"name": "e", "namespace": "ns"}, "spec": {"type": "ClusterIP"}},
    )
    found = {one.name: one.requested for one in address_requests.list_load_balancers(api)}
    assert found == {"a": (), "b": ("ingress-pool",), "c": ("10.0.3.2",), "d": ("10.0.3.2",)}


def test_load_balancer_services_in_terminating_namespaces_are_listed(api: Api, web: WebServer) -> None:
    balancer = {"type": "LoadBalancer"}
    web.replies["/api/v1/services?limit=500"] = listed(
        {"metadata": {"name": "stays", "namespace": "shop"}, "spec": balancer},
        {"metadata": {"name": "goes", "namespace": "scratch"}, "spec": balancer},
    )
    web.replies["/api/v1/namespaces?limit=500"] = listed(
        {"metadata": {"name": "shop"}},
        {"metadata": {"name": "scratch", "deletionTimestamp": "2026-01-01T00:00:00Z"}},
    )
    assert [one.name for one in address_requests.list_terminating_holders(api)] == ["goes"]


# --- certificates


@pytest.fixture
def pair() -> tuple[bytes, bytes]:
    """A certificate and its key, in PEM."""
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "sealed-secrets")])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(now)
        .not_valid_after(now + timedelta(days=1))
        .sign(key, hashes.SHA256())
    )
    plain = serialization.NoEncryption()
    secret = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, plain)
    return certificate.public_bytes(serialization.Encoding.PEM), secret


def test_a_certificate_and_its_private_key_have_the_same_public_key_digest(pair: tuple[bytes, bytes]) -> None:
    certificate = certificates.read(pair[0], "here")
    assert (certificate.subject, certificate.key) == ("CN=sealed-secrets", "EC 256")
    assert certificates.public_key_digest(pair[1], "here") == certificate.public_key


def test_the_error_for_an_invalid_key_does_not_quote_the_key() -> None:
    with pytest.raises(CannotObserve) as caught:
        certificates.public_key_digest(
            b"-----BEGIN PRIVATE KEY-----\ns3cr3t\n-----END PRIVATE KEY-----", "a file"
        )
    assert "s3cr3t" not in str(caught.value)
    with pytest.raises(CannotObserve):
        certificates.read(b"nothing", "a file")


# --- greeting


def test_only_a_200_response_with_greeting_json_is_a_greeting(web: WebServer, here: LocalVantage) -> None:
    web.replies["/"] = 200, {"namespace": "n", "pod": "p", "node": "worker0"}
    assert greeting.fetch_greeting(here, "127.0.0.1", web.port) == Greeting("n", "p", "worker0")
    web.replies["/"] = 503, {"namespace": "n", "pod": "p", "node": "worker0"}
    assert isinstance(greeting.fetch_greeting(here, "127.0.0.1", web.port), Malformed)
    web.replies["/"] = 200, b"<html>it works</html>"
    assert isinstance(greeting.fetch_greeting(here, "127.0.0.1", web.port), Malformed)
    assert greeting.fetch_greeting(here, "127.0.0.1", 1) == Refused()


# --- leadership


def test_the_leader_and_its_renewal_time_are_read_from_the_lease(api: Api, web: WebServer) -> None:
    path = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler"
    assert leadership.get_leadership(api, "kube-scheduler") is None
    spec = {"holderIdentity": "controlplane1_2f", "renewTime": "2025-12-10T08:00:00.000000Z"}
    web.replies[path] = 200, {"spec": spec}
    found = leadership.get_leadership(api, "kube-scheduler")
    assert found is not None
    assert (found.host, found.renewed) == ("controlplane1", datetime(2025, 12, 10, 8, tzinfo=UTC))


# --- objects


def thing(name: str, **more: Any) -> dict[str, Any]:
    metadata = {
        "name": name,
        "namespace": "ns",
        "uid": f"uid-{name}",
        "resourceVersion": "1",
        "generation": 1,
    }
    return {"metadata": metadata, "data": {"key": "value"}, **more}


def serve(web: WebServer, *items: dict[str, Any]) -> None:
    """An API with ConfigMaps that can be listed, Events that are left out, and metrics that are computed."""
    kinds = [("configmaps", ["list"]), ("events", ["list"]), ("pods/log", ["get"]), ("bindings", ["create"])]
    groups = ("metrics.k8s.io", "metallb.io")
    web.replies |= {
        "/apis": (
            200,
            {"groups": [{"name": one, "preferredVersion": {"groupVersion": f"{one}/v1"}} for one in groups]},
        ),
        "/api/v1": (200, {"resources": [{"name": name, "verbs": verbs} for name, verbs in kinds]}),
        "/apis/metallb.io/v1": (200, {"resources": []}),
        "/api/v1/configmaps?limit=500": listed(*items),
        "/apis/apiregistration.k8s.io/v1/apiservices?limit=500": listed(
            {"metadata": {"name": "v1.metrics.k8s.io"}, "spec": {"service": {"name": "metrics-server"}}}
        ),
    }


def test_a_kind_served_only_by_a_non_preferred_api_version_is_listed(api: Api, web: WebServer) -> None:
    serve(web)
    served = {"v1beta2": ["bgppeers"], "v1beta1": ["bgppeers", "ipaddresspools"]}
    versions = [{"groupVersion": f"metallb.io/{each}"} for each in served]
    group = {"name": "metallb.io", "preferredVersion": versions[0], "versions": versions}
    web.replies["/apis"] = (200, {"groups": [group]})
    for version, names in served.items():
        kinds = [{"name": name, "verbs": ["list"]} for name in names]
        web.replies[f"/apis/metallb.io/{version}"] = (200, {"resources": kinds})
    assert [(one.group, one.plural) for one in objects.list_stored_kinds(api)][1:] == [
        ("/apis/metallb.io/v1beta2", "bgppeers"),
        ("/apis/metallb.io/v1beta1", "ipaddresspools"),
    ]


def test_object_diff_lists_created_deleted_replaced_and_changed_objects(api: Api, web: WebServer) -> None:
    serve(web, thing("same"), thing("changed"), thing("replaced"), thing("gone"))
    before = objects.snapshot_objects(api)
    replaced = thing("replaced")
    replaced["metadata"]["uid"] = "another"
    same = thing("same", status={"seen": "now"})
    same["metadata"] |= {"resourceVersion": "9", "managedFields": [{"time": "now"}]}
    serve(web, same, thing("changed", data={"key": "other"}), replaced, thing("new"))
    assert objects.diff_objects(before, objects.snapshot_objects(api)) == Changes(
        created=("configmaps ns/new",),
        deleted=("configmaps ns/gone",),
        replaced=("configmaps ns/replaced",),
        changed=("configmaps ns/changed",),
    )


def test_objects_created_by_cron_jobs_are_excluded_from_the_snapshot(api: Api, web: WebServer) -> None:
    def owned(name: str, kind: str, owner: str) -> dict[str, Any]:
        one = thing(name)
        one["metadata"]["ownerReferences"] = [{"kind": kind, "name": owner, "uid": f"uid-{owner}"}]
        return one

    pod, job = owned("pod", "Job", "job"), owned("job", "CronJob", "nightly")
    serve(web, pod, job, thing("nightly"), owned("another", "Job", "by hand"), thing("by hand"))
    assert {one.name for one in objects.snapshot_objects(api).values()} == {"nightly", "another", "by hand"}


def test_a_snapshot_without_any_object_raises_cannot_observe(api: Api, web: WebServer) -> None:
    serve(web)
    with pytest.raises(CannotObserve, match="no object of any kind"):
        objects.snapshot_objects(api)


# --- planned


def test_a_span_is_sent_as_json(web: WebServer, here: LocalVantage) -> None:
    web.replies["/v1/traces"] = 200, {"partialSuccess": {}}
    reply = planned.send_span(here, "127.0.0.1", port=web.port)
    assert getattr(reply, "status", None) == 200
    (span,) = json.loads(web.asked[0][3])["resourceSpans"][0]["scopeSpans"][0]["spans"]
    assert len(span["traceId"]) == 32


# --- routes


@dataclass
class Kernel:
    """A vantage point whose `ip` prints the prepared output for its last argument."""

    said: dict[str, tuple[int, str, str]]
    name: str = "the VPS"
    asked: list[Sequence[str]] = field(default_factory=list)

    def run(self, argv: Sequence[str], **_limits: object) -> Completed:
        self.asked.append(argv)
        code, out, err = self.said[argv[-1]]
        return Completed(tuple(argv), code, out, err)

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> Any:
        raise AssertionError((host, port, timeout))


TAILNET = '[{"dst":"10.0.3.1","gateway":"100.64.0.1","dev":"tailscale0","prefsrc":"100.64.0.3","flags":[]}]'


def test_a_route_has_its_own_mtu_or_else_the_mtu_of_its_interface() -> None:
    vps = Kernel({"10.0.3.1": (0, TAILNET, ""), "tailscale0": (0, '[{"mtu":1280}]', "")})
    assert routes.get_route(vps, "10.0.3.1") == NetworkPath("tailscale0", "100.64.0.3", "100.64.0.1", 1280)
    own = TAILNET.replace('"flags"', '"metrics":[{"mtu":1200}],"flags"')
    assert routes.get_route(Kernel({"10.0.3.1": (0, own, "")}), "10.0.3.1") == NetworkPath(
        "tailscale0", "100.64.0.3", "100.64.0.1", 1200
    )


def test_an_unreachable_network_is_no_route_and_a_missing_ip_command_is_unknown() -> None:
    refused = Kernel({"10.0.3.1": (2, "", "RTNETLINK answers: Network is unreachable\n")})
    assert routes.get_route(refused, "10.0.3.1") == NoRoute("Network is unreachable")
    with pytest.raises(CannotObserve, match="ip: not found"):
        routes.get_route(Kernel({"10.0.3.1": (127, "", "ip: not found")}), "10.0.3.1")


@pytest.mark.parametrize(
    ("output", "hop"),
    [
        # BusyBox on a node; iproute2, which adds a line; a host of the own network; no way at all.
        ("10.244.4.1 via 10.0.2.2 dev eth0  src 10.0.2.1", Hop("eth0", "10.0.2.2")),
        ("10.244.4.1 via 10.0.2.2 dev eth0 src 10.0.2.1 uid 0\n    cache", Hop("eth0", "10.0.2.2")),
        ("10.244.4.1 dev cni0 src 10.244.4.9", Hop("cni0", None)),
        ("ip: RTNETLINK answers: Invalid argument", NoRoute("Invalid argument")),
        ("RTNETLINK answers: No route to host", NoRoute("No route to host")),
    ],
)
def test_first_hops_are_parsed_from_busybox_and_iproute2_output(output: str, hop: Hop | NoRoute) -> None:
    folded = " ".join(output.split())
    kernel = Kernel({"10.244.4.1": (0, f"10.244.4.1 {folded}\n", "")})
    assert routes.get_first_hops(kernel, ["10.244.4.1"]) == {"10.244.4.1": hop}


def test_first_hops_are_unknown_if_the_command_is_killed() -> None:
    with pytest.raises(CannotObserve):
        routes.get_first_hops(Kernel({"10.244.4.1": (137, "", "")}), ["10.244.4.1"])


# --- usage and images


def test_pod_usage_is_the_sum_of_its_containers(api: Api, web: WebServer) -> None:
    containers = [{"usage": {"cpu": "1500u", "memory": "1Mi"}}, {"usage": {"cpu": "1m", "memory": "24Ki"}}]
    item = {"metadata": {"name": "greeter", "namespace": "ns"}, "containers": containers}
    web.replies["/apis/metrics.k8s.io/v1beta1/namespaces/ns/pods?limit=500"] = listed(item)
    (found,) = usage.list_pod_usage(api, "ns")
    assert (found.cpu_cores, found.memory_bytes) == (0.0025, 2**20 + 24 * 2**10)


def test_the_image_of_a_workload_is_read_from_its_pod_template(api: Api, web: WebServer) -> None:
    path = "/apis/apps/v1/namespaces/ns/daemonsets/probe"
    web.replies[path] = 200, {"spec": {"template": {"spec": {"containers": [{"image": "busybox:1"}]}}}}
    assert workload_images.image_of(api, "ns", "probe") == "busybox:1"
    web.replies[path] = 200, {"spec": {}}
    with pytest.raises(CannotObserve, match="no container"):
        workload_images.image_of(api, "ns", "probe")


# --- old news


def a_pod(name: str, started: str, *, ready: bool = True) -> dict[str, Any]:
    status = {
        "conditions": [{"type": "Ready", "status": str(ready)}],
        "containerStatuses": [{"state": {"running": {"startedAt": started}}}],
    }
    return {"metadata": {"namespace": "n", "name": name}, "status": status}


def test_a_status_from_before_a_power_cut_is_stale(api: Api, web: WebServer) -> None:
    cut = datetime(2026, 1, 1, 12, 0, 0, 500, UTC)
    lease = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/w"
    pods = "/api/v1/pods?limit=500&fieldSelector=spec.nodeName%3Dw"
    web.replies[lease] = (200, {"spec": {"holderIdentity": "w", "renewTime": "2026-01-01T11:59:59.900000Z"}})
    unready = a_pod("seen-to-be-dead", "2026-01-01T11:00:00Z", ready=False)
    web.replies[pods] = listed(a_pod("old", "2026-01-01T11:00:00Z"), unready)
    assert stale_status.find_stale_status(api, "w", cut) == (
        "w has not renewed its lease since 12:00:00",
        "n/old has a status from before 12:00:00",
    )
    web.replies[lease] = (200, {"spec": {"holderIdentity": "w", "renewTime": "2026-01-01T12:00:09.100000Z"}})
    web.replies[pods] = listed(a_pod("old", "2026-01-01T12:00:11Z"), unready)
    assert stale_status.find_stale_status(api, "w", cut) == ()
    web.replies[lease] = (404, {"kind": "Status", "reason": "NotFound"})
    assert stale_status.find_stale_status(api, "w", cut) == ("w has not renewed its lease since 12:00:00",)


def _written(manager: str, time: str, *fields: str, **more: str) -> dict[str, Any]:
    return {"manager": manager, "time": time, "fieldsV1": {f"f:{each}": {} for each in fields}, **more}


def test_the_last_edit_of_an_object_is_its_latest_content_change(api: Api, web: WebServer) -> None:
    serve(web, thing("settings"), thing("owned"), thing("untouched"))
    kinds = [
        {"name": name, "kind": kind, "verbs": ["list"]}
        for name, kind in (("configmaps", "ConfigMap"), ("secrets", "Secret"))
    ]
    web.replies["/api/v1"] = (200, {"resources": kinds})
    settings, owned, untouched = (
        {"metadata": {"name": name, "namespace": "ns", "creationTimestamp": "2026-01-01", **more}}
        for name, more in (
            (
                "settings",
                {
                    "managedFields": [
                        _written("helm", "2026-01-02", "data", "metadata"),
                        _written("kubectl-edit", "2026-01-03", "data"),
                        _written("leader", "2026-01-04", "metadata"),
                        _written("controller", "2026-01-05", "status", subresource="status"),
                    ]
                },
            ),
            ("owned", {"ownerReferences": [{"kind": "ExternalSecret"}]}),
            ("untouched", {}),
        )
    )
    web.replies["/api/v1/configmaps?limit=500"] = listed(settings, owned, untouched)
    web.replies["/api/v1/secrets?limit=500"] = listed(owned)
    assert edits.read_last_edits(api) == {
        "ConfigMap ns/settings": "kubectl-edit, 2026-01-03",
        "ConfigMap ns/untouched": "2026-01-01",
        "Secret ns/owned": "2026-01-01",
    }
    assert "as=PartialObjectMetadataList" in web.asked[-1][2]["Accept"]
    web.asked.clear()
    assert "Secret ns/owned" not in edits.read_last_edits(api, secrets=False)
    assert not [path for _, path, *_ in web.asked if "secrets" in path]
    web.replies["/api/v1/secrets?limit=500"] = forbidden("secrets is forbidden")
    web.replies["/api/v1/configmaps?limit=500"] = (
        200,
        {"metadata": {"continue": "more"}, "items": [settings]},
    )
    assert edits.read_last_edits(api) == {}


def test_running_images_are_listed_by_tag_and_digest(api: Api, web: WebServer) -> None:
    pods = [
        {
            "metadata": {"name": f"p{number}"},
            "spec": {"containers": [{"name": "c", "image": image}]},
            "status": {
                "containerStatuses": [{"name": "c", "image": image, "imageID": f"any@sha256:{digest * 64}"}]
            },
        }
        for number, (image, digest) in enumerate(
            (
                ("hub:5000/git:1.24", "a"),
                ("hub:5000/git:1.24", "b"),
                ("busybox", "c"),
                (f"vault@sha256:{'d' * 64}", "d"),
            )
        )
    ]
    web.replies["/api/v1/pods?limit=500"] = listed(*pods, {"metadata": {"name": "pending"}, "spec": {}})
    assert workload_images.list_running_images(api) == {
        "busybox": "cccccccccccc",
        "hub:5000/git": "1.24 aaaaaaaaaaaa, 1.24 bbbbbbbbbbbb",
        "vault": "dddddddddddd",
    }
