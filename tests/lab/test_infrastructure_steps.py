"""Every library step for infrastructure passes, and fails on a near miss, in a user's suite against the lab."""

import re
import secrets
import tomllib

import pytest
import tomli_w

from clusterspec.probes.kubernetes import Api
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.workloads.workload_images import image_of
from clusterspec.target.resources import objects
from tests.shared_lab import ROOT
from tests.step_cases import run_cases

(EXAMPLE_STEPS,) = re.findall(
    r"```python\n(.*?)```", (ROOT / "docs/journeys/infrastructure-steps.md").read_text(), re.DOTALL
)
NAMESPACE = f"library-steps-{secrets.token_hex(3)}"
NOW = "within 0 seconds"
WEB, WEB_HOST = f'the Deployment "{NAMESPACE}/web"', f'"web.{NAMESPACE}.svc"'
DNS, COREDNS = 'the Deployment "kube-system/coredns"', "/coredns"
NEW_POD = f'a pod in the namespace "{NAMESPACE}" labelled "app=web"'
NS_RECORD, AT_VIP = 'the NS record of "{cluster.domain}"', 'at the name server "{vips.dns}"'
WORKER = f'on the node "worker0" {NOW}'
SECRET = 'the Vault secret "kv/sso/gitea"'
CASES = {
    "network": {
        f'{NS_RECORD} contains "NS1.{{cluster.domain}}." {AT_VIP} from the node "worker0" ; '
        f'the CAA record of "absent.{{cluster.domain}}" does not exist {AT_VIP} ; '
        'port 8081 of "{vips.dns}" is blocked from the VPS but port 53 is open ; '
        'port 6443 of "{vips.api}" is blocked from the internet but open from the workstation ; '
        f"port 80 of {WEB_HOST} is open from {WEB}": "pass",
        f'{NS_RECORD} is "ns1.{{cluster.domain}}" {AT_VIP} {NOW}': "fail: ns2",
        f'the A record of "other.example" does not exist {AT_VIP} {NOW}': "fail: REFUSED",
        f'port 8081 of "127.0.0.1" is open from {WEB} {NOW}': "fail: refused",
        f"port 80 of {WEB_HOST} is blocked from {NEW_POD} but open from {WEB} {NOW}": "fail: connected",
    },
    "workloads": {
        f'the field "spec.replicas" of {WEB} is 1 ; the CronJob "{NAMESPACE}/true" runs successfully ; '
        f"""the command "echo 'a; $(id)'" succeeds in {WEB} ; the command output is saved as "text" ; """
        f'the command "printf [%s] {{text}}" succeeds in the container "app" of {WEB} ; '
        'the command output is "[a; $(id)]"': "pass",
        f'the field "spec.replicas" of {WEB} is 2 {NOW}': "fail: 1",
        f'the CronJob "{NAMESPACE}/false" runs successfully': "fail: BackoffLimitExceeded",
        # A second attempt would succeed.
        f"""the command "sh -c '! mkdir /dev/shm/once'" succeeds in {WEB}""": "fail: exited with status 1",
        f'the command "false" exits with the status 1 in the container "absent" of {WEB}': "unknown: absent",
        # The image of CoreDNS has no shell.
        f'the command "{COREDNS} -version" succeeds in {DNS} ; the command output contains "CoreDNS"': "pass",
        f'the command "{COREDNS} -absent" succeeds in {DNS}': "fail: exited with status 2",
        f'the command "sh -c true" succeeds in {DNS}': "unknown: not found",
        f'the command "echo 12" succeeds in {WEB} ; the command output is 1': "fail: 12",
    },
    "restarts": {
        f'the command "touch /dev/shm/old" succeeds in {WEB} ; {WEB} is restarted ; '
        f'the command "test -e /dev/shm/old" exits with the status 1 in {WEB}': "pass",
        f'the StatefulSet "{NAMESPACE}/web" is restarted': "fail: no pod to restart",
    },
    "nodes": {
        'the sysctl "net.ipv4.ip_forward" is 1 on every node ; '
        'the file "/etc/kubernetes/pki/sa.key" exists on every node labelled "node-role.kubernetes.io/control-plane" ; '
        f'the file "/etc/os-release" contains "Debian" {WORKER} ; the type of the mount "/proc" is "proc" {WORKER} ; '
        f'the kernel module "printk" is loaded {WORKER} ; the kernel module "print" is not loaded {WORKER} ; '
        f'the service "kubelet" is running {WORKER} ; only root can write "/etc/passwd" on "worker0"': "pass",
        f'the sysctl "net.ipv4.ip_forward" is 0 {WORKER}': "fail: worker0: 1",
        'the sysctl "net.ipv4.ip_forward" is 1 on every node labelled "absent"': "fail: no node matches",
        f'the file "/etc/kubernetes/pki/sa.key" is not empty on every node {NOW}': "fail: worker0: missing",
        f'the mount "/usr/share/doc" exists {WORKER}': "fail: missing",
        f'the kernel module "print" is loaded {WORKER}': "fail: not loaded",
        f'the service "kube" is running {WORKER}': "fail: not installed",
        'only root can write "/tmp" on "worker0"': "fail",
    },
    "vault-and-metrics": {
        f'{SECRET} has the key "client_secret" ; Vault has the auth method "token" ; '
        """the PromQL query "count(up{job!~'{cluster.domain}'})" is at least 1 ; """
        'the PromQL query "1 + 1" is 2': "pass",
        f'{SECRET} has the keys "client_secret, absent" {NOW}': "fail: missing or empty: absent",
        'Vault has the auth method "ldap"': "fail",
        f'the PromQL query "up" is more than 1 {NOW}': "fail: series",
        f'the PromQL query "absent_metric" is at most 1 {NOW}': "fail: no series",
        'the PromQL query "sum(" is 1': "unknown: is invalid",
    },
}


def create_application(api, image):
    def build_pod(*command):
        security = {
            "runAsNonRoot": True,
            "runAsUser": 1000,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        }
        container = {"name": "app", "image": image, "command": command, "securityContext": security}
        return {
            "terminationGracePeriodSeconds": 1,
            "containers": [container | {"imagePullPolicy": "IfNotPresent"}],
        }

    def create(group, plural, name, **spec):
        manifest = {"metadata": {"name": name}, "spec": spec}
        objects.send(api, "POST", f"{group}/namespaces/{NAMESPACE}/{plural}", name, manifest)

    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": build_pod("httpd", "-f", "-p", "8080")}
    create("/apis/apps/v1", "deployments", "web", selector={"matchLabels": labels}, template=template)
    create("/api/v1", "services", "web", selector=labels, ports=[{"port": 80, "targetPort": 8080}])
    for program in ("true", "false"):
        job = {"backoffLimit": 0, "template": {"spec": build_pod(program) | {"restartPolicy": "Never"}}}
        create(
            "/apis/batch/v1", "cronjobs", program, schedule="@daily", suspend=True, jobTemplate={"spec": job}
        )


@pytest.fixture(scope="module")
def application(kept):
    target = kept.target()
    api, probe = Api(target.kubeconfig, target.vantages["workstation"]), target.inventory.probe
    metadata = {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
    path = f"/api/v1/namespaces/{NAMESPACE}"
    objects.send(api, "POST", "/api/v1/namespaces", NAMESPACE, {"metadata": metadata})
    try:
        create_application(api, image_of(api, probe.namespace, probe.daemonset))
        yield
    finally:
        objects.delete(api, path, NAMESPACE)
        eventually(
            lambda: api.get(NAMESPACE, path, optional=True) is None,
            bool,
            expected=f"{NAMESPACE} is deleted",
            timeouts=Timeouts(within=180.0),
        )


@pytest.mark.usefixtures("application")
def test_infrastructure_steps_pass_and_fail_as_expected(kept, tmp_path):
    """One run has all areas, because its first failure collects evidence about the whole platform."""
    (tmp_path / "inventory.toml").write_text(kept.inventory.read_text())
    cases = {steps: expected for area in CASES.values() for steps, expected in area.items()}
    options = ("--profile=all", "--confirm-target=lab", "-n", "3")
    written = run_cases(tmp_path, cases, *options, conftest=EXAMPLE_STEPS)
    assert "PRIVATE KEY" not in written
    assert "/false  Suspended" not in written


def test_a_vault_token_restricted_to_the_vault_host_works_without_a_probe_pod(kept, tmp_path):
    inventory = tomllib.loads(kept.inventory.read_text())
    credentials, host = inventory["credentials"], inventory["services"]["vault"]["host"]
    credentials["vault-token"] = credentials["vault-root"] | {"hosts": [host]}
    del inventory["probe"]  # The connection must not need a node.
    (tmp_path / "inventory.toml").write_text(tomli_w.dumps(inventory))
    run_cases(tmp_path, {f'{SECRET} has the key "client_secret"': "pass"})
