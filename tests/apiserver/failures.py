"""Ordinary failures, each of which breaks a site and says what must be named. The messages are the products' own."""

from dataclasses import dataclass

from tests.apiserver.objects import RBAC, READY, container, not_ready, unschedulable, waiting
from tests.apiserver.site import ago, as_init, ended, running, said

FAILURES = {}
HEALTHY = {}
INIT = [{"name": "init", "image": "busybox", "command": ["sh", "-c", "wge -O index.html example.org"]}]


@dataclass(frozen=True)
class Truth:
    """object: its kind and name. start: of the walk, if not the host. words: in the message."""

    build: object
    object: str
    reason: str
    words: str
    start: str
    certainty: str


def failure(named, reason, words, start="", certainty="cause"):
    def register(build):
        FAILURES[build.__name__.replace("_", "-")] = Truth(build, named, reason, words, start, certainty)

    return register


def healthy(build):
    HEALTHY[build.__name__.replace("_", "-")] = build


def refused(site, message, *pods, **more):
    site.web(*pods, status=said("ReplicaFailure", "True", "FailedCreate", message), **more)


def variable(kind, name, key):
    return {"env": [{"name": "LOGIN", "valueFrom": {f"{kind}KeyRef": {"name": name, "key": key}}}]}


def mounts(claim="data"):
    return {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]}


def claim(site, phase, **spec):
    asked = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    site.add("PersistentVolumeClaim", "data", {"phase": phase}, spec={**asked, **spec})


def volume(site, node):
    terms = [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]
    spec = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "local": {"path": "/data"}}
    site.add(
        "PersistentVolume",
        site.name,
        spec={**spec, "nodeAffinity": {"required": {"nodeSelectorTerms": terms}}},
    )
    claim(site, "Bound", volumeName=site.name)


def node(site, name, status="True", **spec):
    state = said("Ready", status, "NodeStatusUnknown", "Kubelet stopped posting node status.")
    site.add("Node", name, state, {"labels": {"kubernetes.io/hostname": name}}, spec=spec)


@failure("Deployment web", "CrashLoopBackOff", "DEPLOY_ENV is undefined")
def unset_variable(site):
    site.web(ended())
    site.log("starting\nEnvironment variable DEPLOY_ENV is undefined\nbye")


@failure("Deployment web", "CrashLoopBackOff", "bad address")
def url_in_place_of_a_port(site):
    site.web(ended())
    site.log("httpd: bad address 'tcp://192.0.2.9:80'")


@failure("Deployment web", "ImagePullBackOff", "not found")
def absent_image(site):
    site.web(waiting("ImagePullBackOff", 'Back-off pulling image "example.org/app:1"'))
    site.warn("Failed", 'Failed to pull image "example.org/app:1": example.org/app:1: not found')


@failure(
    "Deployment web",
    "CrashLoopBackOff",
    "init container init keeps exiting (exit code 127, 5 restarts): sh: wge: not found",
)
def misspelt_init(site):
    site.web(as_init(ended(127)), initContainers=INIT)
    site.log("sh: wge: not found", "init")


@failure("Deployment web", "Unschedulable", "its nodeSelector is disk=fast")
def no_such_node(site):
    node(site, "beside", unschedulable=True)
    message = "1 node(s) were unschedulable, 1 node(s) didn't match Pod's node affinity/selector."
    site.web(unschedulable(message), nodeSelector={"disk": "fast"})


@failure("Deployment web", "Unschedulable", "Insufficient nvidia.com/gpu")
def too_few_gpus(site):
    site.web(
        unschedulable("0/1 nodes are available: 1 Insufficient nvidia.com/gpu."), nodeSelector={"gpu": "yes"}
    )


@failure("Deployment web", "ReadinessProbeFailed", "fails its readiness probe (the command false)")
def never_ready(site):
    site.web(running(300), app={"readinessProbe": {"exec": {"command": ["false"]}}})
    site.warn("Unhealthy", "Readiness probe failed: ")


@failure("IngressClass example", "NotFound", "there is public")
def unknown_class(site):
    site.workload("web", READY)
    site.service()
    site.ingress(ingressClassName="example")


@failure("Service web", "SelectorMatchesNoPod", "have version=v1")
def other_version(site):
    site.workload("web", READY)
    site.service(version="v2")
    site.ingress()


@failure("Deployment web", "LivenessProbeFailed", "port 8080/, but the container declares 9090")
def probe_on_another_port(site):
    site.web(ended(137, lived=55), app={"livenessProbe": {"httpGet": {"port": 8080}}})
    site.warn("Unhealthy", 'Liveness probe failed: Get "http://10.1.0.7:8080/": connect: connection refused')


@failure("Deployment web", "QuotaNeedsResources", "must specify limits.cpu")
def limit_missing(site):
    refused(site, 'pods "web-x" is forbidden: failed quota: cpu: must specify limits.cpu for: app')


@failure("ResourceQuota cpu", "QuotaExceeded", "limited: requests.cpu=20m", start="Deployment web")
def quota_used_up(site):
    message = 'pods "web-x" is forbidden: exceeded quota: cpu, requested: requests.cpu=10m, limited: requests.cpu=20m'
    refused(site, message, READY, READY, replicas=3)


@failure("ConfigMap setting", "NotFound", "there is settings")
def misnamed_map(site):
    site.add("ConfigMap", "settings")
    site.web(waiting("ContainerCreating"), volumes=[{"name": "conf", "configMap": {"name": "setting"}}])
    site.warn("FailedMount", 'MountVolume.SetUp failed for volume "conf" : configmap "setting" not found')


@failure("StorageClass fast-ssd", "NotFound", "PersistentVolumeClaim")
def unknown_storage(site):
    claim(site, "Pending", storageClassName="fast-ssd")
    site.web(
        unschedulable("0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims."),
        **mounts(),
    )


@failure("Deployment web", "Unschedulable", "anti-affinity", start="Deployment web")
def one_per_host(site):
    site.web(
        READY, unschedulable("1 node(s) didn't match pod anti-affinity rules."), nodeSelector={"pool": "web"}
    )


@failure("Secret logn", "NotFound", "the variable LOGIN")
def misnamed_secret(site):
    site.web(
        waiting("CreateContainerConfigError", 'secret "logn" not found'),
        app=variable("secret", "logn", "key"),
    )


@failure(
    "HorizontalPodAutoscaler web", "FailedGetResourceMetric", "missing request", "HorizontalPodAutoscaler web"
)
def no_requests(site):
    site.web(READY)
    status = said(
        "ScalingActive", "False", "FailedGetResourceMetric", "missing request for cpu in container app"
    )
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    site.add(
        "HorizontalPodAutoscaler",
        "web",
        {**status, "desiredReplicas": 0},
        spec={"scaleTargetRef": target, "maxReplicas": 3},
    )


@failure("Service web", "TargetPortNotFound", "targetPort 9999")
def wrong_target(site):
    site.workload("web", READY)
    site.service(target=9999)
    site.ingress()


@failure("Deployment web", "CrashLoopBackOff", "Address already in use")
def port_taken(site):
    status = ended()
    status["containerStatuses"].append({**container(ready=True), "name": "sidecar"})
    site.web(status, sidecars=[{"name": "sidecar", "image": "busybox"}])
    site.log("httpd: bind: Address already in use")


@failure("Service database", "NotFound", "does not exist")
def awaited_service(site):
    loop = ["sh", "-c", "until nslookup database; do sleep 2; done"]
    site.web(as_init(running(300)), initContainers=[{**INIT[0], "command": loop}])


@failure("Deployment web", "PodSecurityViolation", "restricted:latest")
def restricted(site):
    refused(site, 'pods "web-x" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true')


@failure("Deployment web", "LivenessProbeFailed", "within 3 s")
def killed_at_start(site):
    """An ExternalSecret that it uses is out of date, which does not explain the probe."""
    site.add("Secret", "login", stringData={"key": "x"})
    site.add(
        "ExternalSecret", "login", said("Ready", "False", "SecretSyncedError", "could not get secret data")
    )
    site.web(
        ended(143, lived=3),
        app={
            "livenessProbe": {"httpGet": {"port": "http"}, "periodSeconds": 1},
            **variable("secret", "login", "key"),
        },
    )


@failure("Secret login", "KeyNotFound", "no key password")
def missing_key(site):
    site.add("Secret", "login", stringData={"passwd": "x"})
    message = f"couldn't find key password in Secret {site.name}/login"
    site.web(waiting("CreateContainerConfigError", message), app=variable("secret", "login", "password"))


@failure("Deployment web", "VolumeNodeConflict", "is on east")
def volume_elsewhere(site):
    node(site, "east")
    node(site, "west")
    volume(site, "east")
    status = unschedulable(
        "0/2 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity."
    )
    site.web(status, nodeSelector={"kubernetes.io/hostname": "west"}, **mounts())


@failure("Node lost", "NotReady", "stopped posting")
def volume_on_a_lost_node(site):
    node(site, "lost", "Unknown")
    volume(site, "lost")
    site.web(unschedulable("1 node(s) had untolerated taint {node.kubernetes.io/unreachable: }."), **mounts())


@failure("HelmRelease web", "UpgradeFailed", "field is immutable", start="Kustomization apps")
def upgrade_refused(site):
    """A pod of the release crashes too, which does not explain the refusal."""
    site.web(ended())
    refusal = (
        'Helm upgrade failed: cannot patch "web" with kind Deployment: spec.selector: field is immutable'
    )
    entries = {"inventory": {"entries": [{"id": f"{site.name}_web_apps_Deployment"}]}}
    site.add("HelmRelease", "web", said("Ready", "False", "UpgradeFailed", refusal) | entries)
    awaited = f"health check failed after 5m0s: timeout waiting for: [HelmRelease/{site.name}/web status: 'InProgress']"
    site.add("Kustomization", "apps", said("Ready", "False", "HealthCheckFailed", awaited))


@failure("Deployment web", "OOMKilled", "its limit of 32Mi", start="Kustomization later")
def waits_for_pods(site):
    site.web(ended(137, "OOMKilled"), app={"resources": {"limits": {"memory": "32Mi"}}})
    awaited = f"health check failed after 5m0s: timeout waiting for: [Deployment/{site.name}/web status: 'InProgress']"
    site.add("Kustomization", "first", said("Ready", "False", "HealthCheckFailed", awaited))
    status = said("Ready", "False", "DependencyNotReady", f"dependency '{site.name}/first' is not ready")
    site.add("Kustomization", "later", status, spec={"dependsOn": [{"name": "first"}]})


@failure("Deployment vault", "ReadinessProbeFailed", "Sealed true")
def sealed_store(site):
    site.web(
        waiting("CreateContainerConfigError", 'secret "login" not found'),
        app=variable("secret", "login", "key"),
    )
    site.add(
        "ExternalSecret",
        "login",
        said("Ready", "False", "SecretSyncedError", "could not get secret data"),
        spec={"secretStoreRef": {"name": "vault"}},
    )
    server = {"provider": {"vault": {"server": f"http://vault.{site.name}.svc"}}}
    site.add(
        "SecretStore",
        "vault",
        said("Ready", "False", "InvalidProviderConfig", "unable to create client"),
        spec=server,
    )
    site.warn("InvalidProviderConfig", "dial tcp: connect: connection refused", "SecretStore", "vault")
    site.workload("vault", running(300), app={"readinessProbe": {"exec": {"command": ["vault", "status"]}}})
    site.warn("Unhealthy", "Readiness probe failed: Sealed true", name="vault-0")
    site.service("vault")


@failure("Issuer acme", "ErrRegisterACMEAccount", "forbidden domain")
def no_certificate(site):
    site.workload("web", READY)
    site.service()
    site.ingress(tls=[{"hosts": [site.host], "secretName": "tls"}])
    site.add(
        "Certificate",
        "web",
        said("Ready", "False", "DoesNotExist", "Issuing certificate"),
        spec={"secretName": "tls", "issuerRef": {"name": "acme"}},
    )
    site.add(
        "Issuer",
        "acme",
        said("Ready", "False", "ErrRegisterACMEAccount", "contact email has forbidden domain"),
    )


@failure("Deployment database", "ScaledToZero", "scaled to 0")
def database_scaled_down(site):
    site.web(ended())
    site.log("FATAL: dial tcp database:80: connect: connection refused")
    site.workload("database", replicas=0)
    site.service("database")


@failure("ServiceAccount default", "Forbidden", 'cannot list resource "pods"')
def without_rights(site):
    site.web(ended())
    site.log(
        f'pods is forbidden: User "system:serviceaccount:{site.name}:default" cannot list resource "pods"'
    )


@failure("PersistentVolumeClaim data", "VolumeFull", "No space left")
def full(site):
    volume(site, "any")
    site.web(ended(), app={"volumeMounts": [{"name": "data", "mountPath": "/data"}]}, **mounts())
    site.log("cannot write /data/wal: No space left on device")


@failure("Service policy", "NotFound", "the webhook policy.example.org")
def dead_webhook(site):
    hook = {"name": "policy.example.org", "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    site.add(
        "ValidatingWebhookConfiguration",
        "policy",
        webhooks=[{**hook, "clientConfig": {"service": {"namespace": site.name, "name": "policy"}}}],
    )
    refused(
        site,
        'failed calling webhook "policy.example.org": service "policy" not found',
    )


@failure("NetworkPolicy closed", "BlocksTraffic", "port http", certainty="suspect")
def closed_namespace(site):
    site.web(READY)
    site.add(
        "NetworkPolicy", "closed", spec={"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]}
    )


@failure("Service other", "NotFound", "its backendRefs")
def route_to_nowhere(site):
    parents = {"parents": [said("ResolvedRefs", "False", "BackendNotFound", "Service not found")]}
    site.add(
        "HTTPRoute",
        "web",
        parents,
        spec={"hostnames": [site.host], "rules": [{"backendRefs": [{"name": "other", "port": 80}]}]},
    )


@failure("Ingress web", "ServicePortNotFound", "only exposes 8080")
def wrong_port(site):
    site.workload("web", READY)
    site.service()["spec"]["ports"][0]["port"] = 8080
    site.ingress()


@failure("Service dns-tcp", "NoAddress", "sharing key", start="Service dns-tcp")
def address_not_shared(site):
    site.workload("web", READY)
    spec = {"type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 53, "targetPort": "http"}]}
    site.add("Service", "dns-tcp", spec=spec)
    site.warn("AllocationFailed", "can't change sharing key, address also in use", "Service", "dns-tcp")


@failure("Issuer gone", "NotFound", "its issuerRef", start="Certificate web")
def issuer_gone_before_renewal(site):
    spec = {"secretName": "tls", "issuerRef": {"name": "gone"}}
    site.add("Certificate", "web", said("Ready", "True", "Ready"), spec=spec)


def _job(site, name, end, reason=""):
    pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "app", "image": "app"}]}}
    first = said("FailureTarget" if end == "Failed" else "SuccessCriteriaMet", "True", reason)["conditions"]
    times = {"startTime": ago(60), **({} if end == "Failed" else {"completionTime": ago(50)})}
    status = {"conditions": [*first, *said(end, "True", reason)["conditions"]], **times}
    site.add("Job", name, status, site.owned("CronJob", "backup"), spec={"template": pod})
    return {"schedule": "@daily", "jobTemplate": {"spec": {"template": pod}}}


@failure("CronJob backup", "JobFailed", "access denied", start="CronJob backup")
def failed_backup(site):
    spec = _job(site, "backup-1", "Failed", "BackoffLimitExceeded")
    site.add("CronJob", "backup", spec=spec)
    status = not_ready(container({"terminated": {"exitCode": 2, "reason": "Error"}}), "Failed")
    site.add(
        "Pod", "backup-1-x", status, site.owned("Job", "backup-1"), **spec["jobTemplate"]["spec"]["template"]
    )
    site.log("upload: access denied", pod="backup-1-x")


@failure("CronJob backup", "ScheduleMissed", "has started no Job", start="CronJob backup")
def stalled_schedule(site):
    status = {"lastScheduleTime": ago(5 * 86400), "lastSuccessfulTime": ago(5 * 86400 - 60)}
    site.add("CronJob", "backup", status, spec=_job(site, "backup-1", "Complete"))


def _long_jobs(site, took):
    """Two Jobs have run for hours, and the one before them took so many seconds."""
    spec = _job(site, "backup-1", "Complete")
    site.item("Job")["status"] |= {"startTime": ago(86400), "completionTime": ago(86400 - took)}
    for name, since in (("backup-2", 9000), ("backup-3", 5400)):
        status = {"active": 1, "startTime": ago(since)}
        site.add("Job", name, status, site.owned("CronJob", "backup"), **spec["jobTemplate"])
    site.add("CronJob", "backup", spec=spec)


@failure("CronJob backup", "JobsDoNotEnd", "earlier ones took 20 s", start="CronJob backup")
def jobs_pile_up(site):
    _long_jobs(site, 20)


@healthy
def long_jobs_overlap(site):
    _long_jobs(site, 8000)


@failure("Deployment web", "FailedCreatePodSandBox", "no IP addresses")
def no_sandbox(site):
    site.web({**waiting("ContainerCreating"), "startTime": ago(120)})
    site.warn("FailedCreatePodSandBox", "failed to setup network for sandbox: no IP addresses available")


@failure("Deployment web", "FailedAttachVolume", "Multi-Attach")
def attached_elsewhere(site):
    site.web({**waiting("ContainerCreating"), "startTime": ago(120)})
    site.warn(
        "FailedAttachVolume", 'Multi-Attach error for volume "data": it is already used by pod(s) web-old'
    )


@healthy
def sandbox_at_second_attempt(site):
    site.web(READY)
    site.warn("FailedCreatePodSandBox", "failed to setup network for sandbox", count=1)


EVICTED = {"phase": "Failed", "reason": "Evicted", "message": "ephemeral local storage usage exceeds 1Mi"}


@failure("Deployment web", "Evicted", "ephemeral local storage", start="Deployment web")
def evicted_again(site):
    site.web(READY, EVICTED, EVICTED, replicas=1)


@healthy
def evicted_once(site):
    site.web(READY, EVICTED, replicas=1)


@failure("Deployment web", "CrashLoopBackOff", "9 restarts", start="Deployment web")
def ready_between_crashes(site):
    last = {"exitCode": 1, "startedAt": ago(700), "finishedAt": ago(100)}
    site.web({**READY, "containerStatuses": [container(ready=True, restarts=9, last=last)]})


@failure("Deployment web", "ProgressDeadlineExceeded", "timed out", start="Deployment web")
def rollout_stuck(site):
    site.web(
        READY, status=said("Progressing", "False", "ProgressDeadlineExceeded", "it has timed out progressing")
    )


@failure("DaemonSet agent", "Unavailable", "1 of 2 ready", start="DaemonSet agent")
def agent_missing_on_a_node(site):
    site.workload("agent")
    spec = site.items.pop()["spec"]
    status = {"desiredNumberScheduled": 2, "currentNumberScheduled": 1, "numberReady": 1}
    site.add("DaemonSet", "agent", status, spec={key: spec[key] for key in ("selector", "template")})


@failure("ServiceAccount web", "NotFound", "its serviceAccountName")
def account_missing(site):
    refused(
        site,
        f'error looking up service account {site.name}/web: serviceaccount "web" not found',
        serviceAccountName="web",
    )


@failure("Secret registry", "NotFound", "its imagePullSecrets")
def pull_secret_missing(site):
    site.web(waiting("ErrImagePull", "401 Unauthorized"), imagePullSecrets=[{"name": "registry"}])


@failure("PersistentVolumeClaim data", "NotFound", "the volume data")
def claim_missing(site):
    site.web(unschedulable('persistentvolumeclaim "data" not found'), **mounts())


@failure("PersistentVolumeClaim data", "ClaimLost", "is gone", start="PersistentVolumeClaim data")
def claim_lost(site):
    volume(site, "any")
    site.item("PersistentVolumeClaim")["status"] = {"phase": "Lost"}


@failure("PersistentVolume unreclaimed", "VolumeFailed", "no deleter", start="PersistentVolume unreclaimed")
def unreclaimed(site):
    volume(site, "any")
    site.items.pop()
    site.item("PersistentVolume")["status"] = {"phase": "Failed", "message": "no deleter for it"}


@failure("Deployment shop", "NotFound", "its scaleTargetRef", start="HorizontalPodAutoscaler web")
def autoscaler_without_target(site):
    site.web(READY)
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"}
    status = said("AbleToScale", "False", "FailedGetScale", 'deployments/scale.apps "shop" not found')
    spec = {"scaleTargetRef": target, "maxReplicas": 3}
    site.add("HorizontalPodAutoscaler", "web", {**status, "desiredReplicas": 0}, spec=spec)


@healthy
def autoscaler_at_its_maximum(site):
    site.web(READY)
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "maxReplicas": 1,
    }
    status = {**said("ScalingLimited", "True", "TooManyReplicas"), "desiredReplicas": 1}
    site.add("HorizontalPodAutoscaler", "web", status, spec=spec)


@failure("Role reader", "NotFound", "its role", start="RoleBinding web")
def role_missing(site):
    site.add("RoleBinding", "web", roleRef={"apiGroup": RBAC, "kind": "Role", "name": "reader"})


def _peers(site, replicas):
    site.workload("store", replicas=replicas)
    spec, status = site.items.pop()["spec"], {"replicas": replicas, "readyReplicas": replicas}
    site.add("StatefulSet", "store", status, spec={**spec, "serviceName": "peers"})


@failure("Service peers", "NotFound", "its serviceName", start="Service peers")
def peers_without_names(site):
    _peers(site, 2)


@healthy
def one_pod_needs_no_peers(site):
    _peers(site, 1)


def _budgets(site, *apps):
    site.web(READY)
    for number, app in enumerate(apps):
        spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": app}}}
        site.add("PodDisruptionBudget", f"budget-{number}", spec=spec)


@failure(
    "PodDisruptionBudget budget-1",
    "BudgetsOverlap",
    "two PodDisruptionBudgets",
    "PodDisruptionBudget budget-1",
)
def two_budgets(site):
    _budgets(site, "web", "web")


@healthy
def budget_and_policy_of_nothing(site):
    _budgets(site, "web", "absent")
    site.add("NetworkPolicy", "absent", spec={"podSelector": {"matchLabels": {"app": "absent"}}})


@failure("HTTPRoute web", "NotAllowedByListeners", "no listener")
def route_rejected(site):
    parents = {"parents": [said("Accepted", "False", "NotAllowedByListeners", "no listener takes it")]}
    site.add("HTTPRoute", "web", parents, spec={"hostnames": [site.host]})


@failure("Secret tls", "NotFound", "its certificate")
def certificate_missing(site):
    site.workload("web", READY)
    site.service()
    site.ingress(tls=[{"hosts": [site.host], "secretName": "tls"}])


@failure("Node full", "DiskPressure", "has disk pressure", start="Node full")
def under_pressure(site):
    pressed = said("DiskPressure", "True", "KubeletHasDiskPressure", "kubelet has disk pressure")
    site.add("Node", "full", {"conditions": said("Ready", "True")["conditions"] + pressed["conditions"]})


@healthy
def rolling_out(site):
    site.web(READY, running(20), replicas=1, app={"readinessProbe": {"httpGet": {"port": "http"}}})
    site.warn("Unhealthy", "Readiness probe failed: connect: connection refused", name="web-1", count=2)
    site.add(
        "Kustomization",
        "apps",
        said("Ready", "Unknown", "Progressing", "Reconciliation in progress", since=20),
    )


@healthy
def first_start(site):
    site.workload("web", waiting("ContainerCreating"))
    site.service()
    site.ingress(tls=[{"secretName": "tls"}])
    site.add(
        "Certificate", "web", said("Ready", "False", "DoesNotExist", since=5), spec={"secretName": "tls"}
    )


@healthy
def optional_and_idle(site):
    site.web(READY, app={"envFrom": [{"secretRef": {"name": "absent", "optional": True}}]})
    site.workload("idle", replicas=0, app=variable("secret", "absent", "key"))
    site.item("Deployment")["metadata"]["labels"] = {"sablier.enable": "true"}
    site.service("idle")
    site.add(
        "StorageClass", "local", provisioner="example.org/local", volumeBindingMode="WaitForFirstConsumer"
    )
    claim(site, "Pending", storageClassName="local")


@healthy
def undeclared_port_and_no_standby(site):
    site.web(READY, app={"args": ["--metrics=:2112"]})
    site.add("Service", "metrics", spec={"selector": {"app": "web"}, "ports": [{"port": 2112}]})
    site.add(
        "Service", "standby", spec={"selector": {"app": "web", "role": "standby"}, "ports": [{"port": 9090}]}
    )
    pod = next(one for one in site.items if one["kind"] == "Pod")
    pod["metadata"]["labels"] = {**pod["metadata"]["labels"], "role": "active"}


@healthy
def recovered(site):
    last = {"exitCode": 1, "startedAt": ago(905), "finishedAt": ago(900)}
    site.web({**READY, "containerStatuses": [container(ready=True, restarts=4, last=last)]})
    _job(site, "backup-1", "Failed", "BackoffLimitExceeded")
    site.add("CronJob", "backup", spec=_job(site, "backup-2", "Complete"))
