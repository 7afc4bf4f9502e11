"""The firewall, the installation of the webhook, and their report, with a simulated API server and node."""

import base64
import json
from ipaddress import IPv4Network
from types import SimpleNamespace

import pytest

from clusterspec.bootstrap.throwaway.cluster import admission, egress, restrictions
from clusterspec.bootstrap.throwaway.cluster.admission import ANNOTATION, Policy
from clusterspec.bootstrap.throwaway.cluster.restrictions import Guard, MachineFault
from clusterspec.bootstrap.throwaway.cluster.serving import Server
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.inventory.throwaway import Throwaway

SERVER = Server("172.18.0.1", 4000, "/token/repository.git", "CA")
SYSTEM = "/api/v1/namespaces/kube-system"
PROBE = "/api/v1/namespaces/clusterspec-throwaway/pods?dryRun=All"
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/{}webhookconfigurations"
DNS_PODS = f"{SYSTEM}/pods?labelSelector=k8s-app%3Dkube-dns"
RECORDS = {
    "api.example": ["198.51.100.1", "198.51.100.2"],
    "cdn.example": ["198.51.100.9"],
    "nas.example": ["192.168.1.5"],
}
SCRIPT = r"""
iptables -w -t mangle -N CLUSTERSPEC-EGRESS
iptables -w -t mangle -N CLUSTERSPEC-FETCHERS
iptables -w -t mangle -N CLUSTERSPEC-DROP
iptables -w -t mangle -A CLUSTERSPEC-DROP -m hashlimit --hashlimit-name clusterspec --hashlimit-mode srcip,dstip \
--hashlimit-upto 1/min --hashlimit-htable-expire 86400000 || :
iptables -w -t mangle -A CLUSTERSPEC-DROP -j DROP
RULE -m conntrack --ctdir REPLY -j RETURN
RULE -d 172.18.0.1 -p tcp --dport 4000 -j RETURN
RULE -d 172.18.0.2 -j RETURN
RULE -d 10.244.0.0/16 -j RETURN
RULE -d 192.168.7.0/24 -j RETURN
RULE -m addrtype --src-type LOCAL -p udp --dport 53 -j RETURN
while read -r key address _; do case $key:$address in nameserver:*.*.*.*)
RULE -d "$address" -p udp --dport 53 -j RETURN;; esac; done </etc/resolv.conf
RULE -d 10.0.0.0/8 -j CLUSTERSPEC-DROP
RULE -d 172.16.0.0/12 -j CLUSTERSPEC-DROP
RULE -d 192.168.0.0/16 -j CLUSTERSPEC-DROP
RULE -d 100.64.0.0/10 -j CLUSTERSPEC-DROP
RULE -d 169.254.0.0/16 -j CLUSTERSPEC-DROP
INTERNETiptables -w -t mangle -I POSTROUTING -o eth0 -j CLUSTERSPEC-EGRESS
if grep -qs '^[^f].* eth0$\|^f[cd].* eth0$' /proc/net/if_inet6; then
ip6tables -w -t mangle -A POSTROUTING -o eth0 -d fc00::2 -j RETURN
ip6tables -w -t mangle -A POSTROUTING -o eth0 -d fd00::/56 -j RETURN
ip6tables -w -t mangle -A POSTROUTING -o eth0 -m conntrack --ctdir REPLY -j RETURN
ip6tables -w -t mangle -A POSTROUTING -o eth0 -m addrtype --src-type LOCAL -p udp --dport 53 -j RETURN
ip6tables -w -t mangle -A POSTROUTING -o eth0 ! -p ipv6-icmp -j DROP; fi
"""
INTERNET_RULES = """RULE -m addrtype --src-type LOCAL -j RETURN
RULE -d 203.0.113.0/24 -j RETURN
RULE -d 198.51.100.1 -j RETURN
RULE -d 198.51.100.2 -j RETURN
RULE -j CLUSTERSPEC-FETCHERS
RULE -j CLUSTERSPEC-DROP
"""


class Cluster:
    """Simulates the API server, the engine and the clock."""

    vantage = SimpleNamespace(name="the workstation")

    def __init__(self, folder):
        self.workspace, self.is_kind, self.seconds = Workspace(folder), True, 100.0
        self.changes, self.scripts, self.pods = [], [], []
        self.record, self.log, self.failure = "", "", None
        self.probe_replies = [(201, {"metadata": {"annotations": {ANNOTATION: "probe"}}})]

    def build_guard(self, **settings):
        return Guard(self, self.workspace, self, Throwaway(**settings), self)

    def now(self):
        return self.seconds

    def sleep(self, seconds):
        self.seconds += seconds

    def get(self, what, path):
        assert what.startswith("the ")
        subnets = "networking:\n  podSubnet: 10.244.0.0/16,fd00::/56\n  serviceSubnet: 10.96.0.0/16\n"
        return {
            f"{SYSTEM}/configmaps/kubeadm-config": {"data": {"ClusterConfiguration": subnets}},
            f"{SYSTEM}/configmaps/coredns": {"data": {"Corefile": ".:53 {\n    health {\n    }\n}\n"}},
            DNS_PODS: {"items": [{"metadata": {"name": "dns"}}]},
        }[path]

    def list(self, what, path):
        assert what.startswith("the ")
        template = {"template": {"spec": {"containers": [{"image": "system:1"}]}}}
        workloads = [{"metadata": {"namespace": "kube-system", "name": "own"}, "spec": template}]
        images = [{"names": None}, {"names": ["k8s/pause@sha256:0", "k8s/pause:9"]}]
        return {
            "/api/v1/pods": self.pods,
            "/api/v1/nodes": [{"status": {"images": images}}],
            "/apis/apps/v1/daemonsets": workloads,
            "/apis/apps/v1/deployments": workloads,
        }[path]

    def request(self, method, path, *, what, body=None, extra=None, **_):
        assert what.startswith("the ")
        if self.failure:
            raise self.failure
        if method == "GET":
            assert (path, extra) == (f"{SYSTEM}/pods/dns/log", {"Accept": "*/*"})
            return SimpleNamespace(status=200, data=self.log.encode() + b"\xff")
        self.changes.append((method, path, body))
        status, reply = 200, {}
        if path == PROBE:
            status, reply = self.probe_replies.pop(0) if self.probe_replies[1:] else self.probe_replies[0]
        return SimpleNamespace(status=status, data=json.dumps(reply).encode())

    def list_addresses(self):
        return ["172.18.0.2", "fc00::2"]

    def run_on_nodes(self, argv, limit=None):
        if self.failure:
            raise self.failure
        if argv[:2] == ["sh", "-ec"]:
            self.scripts.append(argv[2])
            return [""]
        assert argv[:2] == ["sh", "-c"]
        if "getent" not in argv[2]:
            return ["", self.record]
        assert (argv[3], limit) == ("sh", 1)
        return ["".join(f"{address} {host}\n" for host in argv[4:] for address in RECORDS.get(host, ()))]


@pytest.fixture
def cluster(tmp_path):
    return Cluster(tmp_path)


def build_pod(name="app", address="10.244.0.5", image="app:1", labels=(), phase="Running", **spec):
    return {
        "metadata": {"namespace": "ops", "name": name, "labels": dict(labels)},
        "spec": {"nodeName": "a", "restartPolicy": "Always", "containers": [{"name": "app", "image": image}], **spec},
        "status": {"phase": phase, **({"podIP": address} if address else {})},
    }  # fmt: skip


@pytest.mark.parametrize(
    ("internet", "rules", "hosts"),
    [
        (
            ("api.example", IPv4Network("203.0.113.0/24")),
            INTERNET_RULES,
            (
                "\n    hosts /dev/null {\n        198.51.100.1 api.example\n        198.51.100.2 api.example\n"
                "        fallthrough\n    }"
            ),
        ),
    ],
)
def test_everything_but_the_listed_destinations_is_dropped(cluster, internet, rules, hosts):
    cluster.build_guard(internet=internet, egress=(IPv4Network("192.168.7.0/24"),)).install(SERVER)
    script = SCRIPT.strip().replace("\\\n", "").replace("INTERNET", rules)
    assert cluster.scripts == [script.replace("RULE", "iptables -w -t mangle -A CLUSTERSPEC-EGRESS")]
    log = 'log . "lookup {remote} {name}" {\n        class success\n    }'
    corefile = f".:53 {{\n    {log}{hosts}\n    health {{\n    }}\n}}\n"
    assert cluster.changes[:2] == [
        ("PATCH", f"{SYSTEM}/configmaps/coredns", {"data": {"Corefile": corefile}}),
        ("DELETE", f"{DNS_PODS}&gracePeriodSeconds=1", None),
    ]


def test_whole_internet_can_be_opened_without_the_private_networks(cluster):
    cluster.build_guard(internet=(IPv4Network("0.0.0.0/0"),)).install(SERVER)
    (script,) = cluster.scripts
    assert script.index("-d 192.168.0.0/16 -j CLUSTERSPEC-DROP") < script.index("-d 0.0.0.0/0 -j RETURN")


def test_other_cluster_tool_is_refused_until_its_open_network_is_accepted():
    with pytest.raises(Refusal) as raised:
        restrictions.require_consent(Throwaway(create=("k3d",)))
    assert str(raised.value).endswith("[throwaway]: open_network = true")
    restrictions.require_consent(Throwaway(create=("k3d",), open_network=True))
    restrictions.require_consent(Throwaway())


def test_whole_internet_is_dropped_by_default(cluster):
    cluster.build_guard().install(SERVER)
    assert "-A CLUSTERSPEC-EGRESS -j CLUSTERSPEC-DROP" in cluster.scripts[0]


def test_listed_hostname_without_an_address_is_an_error(cluster):
    with pytest.raises(UserError) as error:
        cluster.build_guard(internet=("typo.example",)).install(SERVER)
    assert error.value.args == (
        "throwaway.internet lists typo.example, which has no IPv4 address",
        "correct the name",
    )


def test_cluster_of_another_tool_gets_the_webhook_but_no_firewall(cluster):
    cluster.is_kind, cluster.probe_replies[:0] = False, [(403, {}), (201, {})]
    guard = cluster.build_guard(host_access=("Job a/b",))
    guard.install(SERVER)
    guard.update([build_pod(image="source-controller")])
    guard.record_drops()

    def build_webhook(kind, **fields):
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"]}
        webhook = {
            "name": "host-access.clusterspec.invalid",
            "clientConfig": {
                "url": f"https://172.18.0.1:4000/token/repository.git/{kind}",
                "caBundle": base64.b64encode(b"CA").decode(),
            },
            "rules": [rule | {"resources": ["pods", "pods/ephemeralcontainers", "persistentvolumes"]}],
            "failurePolicy": "Fail",
            "sideEffects": "NoneOnDryRun",
            "timeoutSeconds": 8,
            "admissionReviewVersions": ["v1"],
        }
        body = {"metadata": {"name": "clusterspec-throwaway"}, "webhooks": [webhook | fields]}
        return "POST", WEBHOOKS.format(kind), body

    probe = {"name": "probe", "image": "probe", "securityContext": {"privileged": True}}
    assert cluster.changes == [
        build_webhook("mutating", reinvocationPolicy="IfNeeded"),
        build_webhook("validating"),
        (
            "POST",
            "/api/v1/namespaces/clusterspec-throwaway/serviceaccounts",
            {"metadata": {"name": "default"}},
        ),
        *[("POST", PROBE, {"metadata": {"name": "probe"}, "spec": {"containers": [probe]}})] * 3,
    ]
    built_in = {"DaemonSet kube-system/own": ["system:1"], "Deployment kube-system/own": ["system:1"]}
    assert Policy.load(cluster.workspace.folder) == Policy(["Job a/b"], built_in)
    assert cluster.scripts == []


def test_unreachable_server_is_a_fault_of_the_machine_with_its_fix(cluster):
    cluster.probe_replies = [(500, {"message": f"failed calling {SERVER.path}/mutating: i/o timeout"})]
    with pytest.raises(MachineFault) as fault:
        cluster.build_guard().install(SERVER)
    assert fault.value.says.startswith(
        "the cluster cannot reach the Git server on this machine at 172.18.0.1:4000: "
    )
    assert "calling /mutating: i/o timeout" in fault.value.says
    assert fault.value.change == (
        "let this machine's firewall accept the nodes' connections, as with `sudo ufw allow from 172.18.0.0/24 to "
        "172.18.0.1`, or set throwaway.host_address to the address at which the cluster reaches it"
    )
    assert cluster.seconds == pytest.approx(130, abs=0.3)


def test_cluster_that_leaves_a_pod_privileged_is_not_used(cluster):
    cluster.probe_replies = [(201, {})]
    with pytest.raises(MachineFault) as fault:
        cluster.build_guard().install(SERVER)
    assert fault.value.args == (
        "the cluster ignores admission webhooks, so this machine cannot be protected",
        "enable the admission plugins MutatingAdmissionWebhook and ValidatingAdmissionWebhook",
    )


def test_only_the_running_pods_that_fetch_sources_reach_the_internet(cluster):
    guard, rule = cluster.build_guard(internet=()), "iptables -w -t mangle"
    pods = [
        build_pod(address="10.244.0.1", image="ghcr.io/fluxcd/source-controller:v1"),
        build_pod(address="10.244.0.2", labels={"app.kubernetes.io/name": "argocd-repo-server"}),
        build_pod(address="10.244.0.3", image="ghcr.io/fluxcd/notification-controller:v1"),
        build_pod(address="10.244.0.4", image="source-controller-helper"),
        build_pod(address="10.244.0.5", image="source-controller", phase="Failed"),
        build_pod(address="10.244.0.6", image="source-controller", phase="Succeeded"),
        build_pod(address="", image="kustomize-controller"),
    ]
    cluster.failure = UserError("the engine is busy", "")
    guard.update(pods)
    cluster.failure = None
    for current in (pods, pods, pods[2:]):
        guard.update(current)
    flush, accept = (
        f"{rule} -F CLUSTERSPEC-FETCHERS",
        f"{rule} -A CLUSTERSPEC-FETCHERS -s 10.244.0.%d -j ACCEPT",
    )
    assert cluster.scripts == [f"{flush}\n{accept % 1}\n{accept % 2}", flush]


def report_drops(cluster, destinations, hosts, **settings):
    """Return the report about a pod that has looked up `hosts`. `destinations` is None without the kernel's record."""
    lines = (f"86399 10.244.0.5:0->{address}:0 1 1 1\n" for address in destinations or ())
    cluster.record = "no record\n" if destinations is None else "".join(lines)
    cluster.log = "".join(f"[INFO] lookup 10.244.0.5 {host}.\n" for host in hosts)
    cluster.pods = cluster.pods or [build_pod()]
    cluster.build_guard(**{"internet": (), **settings}).record_drops()
    return restrictions.read(cluster.workspace).list_limits()


@pytest.mark.parametrize(
    ("destinations", "hosts", "named", "lines"),
    [
        (
            ["198.51.100.2"],
            ["API.example", "cdn.example", "gone.example"],
            "api.example",
            'internet = ["api.example"]',
        ),
        (["203.0.113.7"], [], "203.0.113.7", 'internet = ["203.0.113.7/32"]'),
        (
            ["192.168.1.5", "198.51.100.1"],
            ["nas.example", "api.example"],
            "api.example and nas.example",
            'egress = ["192.168.1.5/32"] and internet = ["api.example"]',
        ),
        # The pod got another address for the name than the node does.
        (
            ["198.51.100.8"],
            ["cdn.example", "gone.example"],
            "198.51.100.8 and cdn.example",
            'internet = ["198.51.100.8/32", "cdn.example"]',
        ),
        (None, ["cdn.example"], "cdn.example", 'internet = ["cdn.example"]'),
        (None, ["nas.example"], "nas.example", 'egress = ["192.168.1.5/32"]'),
    ],
)
def test_drop_is_reported_by_workload_and_hostname_with_the_line_that_allows_it(
    cluster, destinations, hosts, named, lines
):
    assert report_drops(cluster, destinations, hosts) == [
        (
            f"Pod ops/app: its requests to {named} were dropped. "
            f"If they cannot affect production, add to [throwaway]: {lines}"
        )
    ]


@pytest.mark.parametrize(
    ("destinations", "host", "settings"),
    [
        ([], "api.example", {}),
        (["10.96.0.9"], "api.example", {}),
        (None, "api.example", {"internet": (IPv4Network("0.0.0.0/0"),)}),
        (None, "api.example", {"internet": ("api.example",)}),
        (None, "api.example", {"internet": ("cdn.example", IPv4Network("198.51.100.0/24"))}),
        (None, "api.example", {"egress": (IPv4Network("198.51.100.0/24"),)}),
        (None, "nas.example", {"egress": (IPv4Network("192.168.1.0/24"),)}),
    ],
)
def test_lookup_without_a_drop_and_a_missing_service_are_not_reported(cluster, destinations, host, settings):
    assert report_drops(cluster, destinations, [host], **settings) == []


def test_lookup_of_a_fetcher_is_not_reported(cluster):
    cluster.pods = [build_pod(image="source-controller")]
    assert report_drops(cluster, None, ["api.example"]) == []


@pytest.mark.parametrize(
    ("earlier_pod", "name"),
    [
        (build_pod(), "Pod ops/app"),
        (build_pod(hostNetwork=True), "Node a"),
        (build_pod(address=""), "Host 10.244.0.5"),
    ],
)
def test_drop_of_a_pod_that_is_gone_keeps_its_name_and_stays_in_the_report(cluster, earlier_pod, name):
    cluster.build_guard().update([earlier_pod])
    cluster.pods = [build_pod("other", "10.244.0.6")]
    (limit,) = report_drops(cluster, ["203.0.113.7"], [])
    assert limit.startswith(f"{name}: ")
    assert report_drops(cluster, [], []) == [limit]
    for cluster.failure in (UserError("the node is gone", ""), CannotObserve("the log", "here", "gone")):
        assert report_drops(cluster, ["203.0.113.8"], []) == [limit]


EXITED = {"state": {"terminated": {"exitCode": 1}}}
RUNNING = {"state": {"running": {}}}


def build_restricted_pod(status, owner="StatefulSet", key="containers", affected="other,app", **fields):
    pod = build_pod(**fields)
    pod["spec"][key] = pod["spec"]["containers"]
    if key != "containers":
        pod["spec"]["containers"] = []
    pod["metadata"]["annotations"] = {ANNOTATION: affected}
    pod["metadata"]["ownerReferences"] = [{"kind": owner, "name": "app", "controller": True}] if owner else []
    statuses = "containerStatuses" if key == "containers" else "initContainerStatuses"
    pod["status"][statuses] = [{"name": "app", "ready": False, "restartCount": 0, "state": {}, **status}]
    return pod


@pytest.mark.parametrize(
    ("pod", "moment"),
    [
        (build_restricted_pod(EXITED, "DaemonSet"), "at once"),
        (build_restricted_pod({"restartCount": 1}, "DaemonSet"), "at once"),
        (build_restricted_pod(EXITED, "Job", restartPolicy="OnFailure"), "at once"),
        (build_restricted_pod(EXITED, key="initContainers"), "at once"),
        (build_restricted_pod({"restartCount": 4}), "at once"),
        (build_restricted_pod({"restartCount": 4, "state": {"terminated": {"exitCode": 0}}}), "at once"),
        (build_restricted_pod({"restartCount": 3}), "last"),
        (build_restricted_pod(EXITED, key="initContainers", affected="other"), "last"),
        (build_restricted_pod(RUNNING, "DaemonSet"), "last"),
        (build_restricted_pod({"state": {"waiting": {"reason": "ImagePullBackOff"}}}, "DaemonSet"), "never"),
        (build_restricted_pod({**RUNNING, "ready": True, "restartCount": 9}), "never"),
        (
            build_restricted_pod({"state": {"terminated": {"exitCode": 0}}}, "Job", restartPolicy="Never"),
            "never",
        ),
        (
            build_restricted_pod({"restartCount": 1}, "Job", phase="Succeeded", restartPolicy="OnFailure"),
            "never",
        ),
        (build_restricted_pod({"restartCount": 9}, image=Policy().pause_image), "never"),
    ],
)
def test_restricted_container_is_replaced_only_when_it_will_not_become_ready(cluster, pod, moment):
    guard, folder = cluster.build_guard(), cluster.workspace.folder
    guard.update([pod])
    assert bool(Policy.load(folder).replaced) is (moment == "at once")
    assert guard.rescue([pod]) is (moment == "last")
    assert guard.rescue([pod]) is False
    if moment == "never":
        assert (Policy.load(folder), cluster.changes) == (Policy(), [])
    else:
        assert Policy.load(folder) == Policy(
            replaced={admission.name_workload(pod): ["app"]}, pause_image="k8s/pause:9"
        )
        assert cluster.changes[0] == ("DELETE", "/api/v1/namespaces/ops/pods/app?gracePeriodSeconds=1", None)


@pytest.mark.parametrize(("owner", "seconds"), [("DaemonSet", 60), ("StatefulSet", 240)])
def test_container_that_stays_unready_is_replaced_before_helm_gives_up(cluster, owner, seconds):
    guard, unready = cluster.build_guard(), build_restricted_pod(RUNNING, owner)
    ready = build_restricted_pod({**RUNNING, "ready": True}, owner)
    for pod, pause in ((unready, seconds), (ready, 1), (unready, seconds - 1), (unready, 1)):
        guard.update([pod])
        cluster.sleep(pause)
    assert cluster.changes == []
    guard.update([unready])
    assert Policy.load(cluster.workspace.folder).replaced == {f"{owner} ops/app": ["app"]}


def test_pod_is_deleted_only_if_it_is_restricted_and_a_controller_would_recreate_it(cluster):
    Policy(replaced={"Job ops/app": ["init"]}).save(cluster.workspace.folder)
    unrestricted, deleted = (build_restricted_pod(EXITED, "DaemonSet") for _ in range(2))
    del unrestricted["metadata"]["annotations"]
    deleted["metadata"]["deletionTimestamp"] = "now"
    failed = build_restricted_pod(EXITED, "Job", phase="Failed", restartPolicy="Never")
    cluster.build_guard().update(
        [unrestricted, deleted, failed, build_restricted_pod({"restartCount": 4}, "")]
    )
    assert Policy.load(cluster.workspace.folder).replaced == {
        "Job ops/app": ["app", "init"],
        "Pod ops/app": ["app"],
    }
    assert cluster.changes == []


def test_failed_deletion_does_not_end_the_run(cluster):
    cluster.is_kind, cluster.failure = False, CannotObserve("the pod", "here", "busy")
    pods = [build_restricted_pod(EXITED, "DaemonSet")]
    cluster.build_guard().update(pods)
    assert cluster.build_guard().rescue(pods) is False


def test_restricted_workload_is_not_tested_with_the_line_that_accepts_it(cluster):
    folder = cluster.workspace.folder
    lines = [["Job a/b", ["hostPID"]], ["Job a/b", ["hostIPC", "hostIPC"]], ["Job a/a", ["hostPID"]]]
    (folder / admission.LOG_FILE).write_text("".join(f"{json.dumps(line)}\n" for line in lines) + '["incom')
    Policy(replaced={"Job a/b": ["app"]}).save(folder)
    found, line = (
        restrictions.read(cluster.workspace),
        "To give it root access to this machine, add to [throwaway]:",
    )
    assert found.replaced == {"Job a/b"}
    assert found.list_limits() == [
        f'Not tested: Job a/a: it did not get hostPID. {line} host_access = ["Job a/a"]',
        (
            "Not tested: Job a/b: it did not get hostPID and hostIPC, so app failed and was replaced by a placeholder. "
            f'{line} host_access = ["Job a/b"]'
        ),
    ]


@pytest.mark.parametrize(
    ("settings", "warnings"),
    [
        ({}, []),
        (
            {"internet": (IPv4Network("0.0.0.0/0"),)},
            ["Every pod can reach the internet (throwaway.internet)."],
        ),
        (
            {"internet": (), "create": ("k3d",), "host_access": ("Job a/b",)},
            [
                "Job a/b has root access to this machine (throwaway.host_access).",
                "The cluster is created by throwaway.create, so its egress is not blocked.",
            ],
        ),
    ],
)
def test_missing_protection_is_a_warning(settings, warnings):
    assert restrictions.list_warnings(Throwaway(**settings)) == warnings


def test_address_is_not_within_a_network_of_the_other_family():
    assert not egress.is_within("10.0.0.1", ["fd00::/8"])
