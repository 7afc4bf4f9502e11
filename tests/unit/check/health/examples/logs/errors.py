from clusterspec.check.health.logs import causes
from clusterspec.check.health.logs.causes import VOLUME_FULL
from clusterspec.check.health.logs.errors import JOB_HIDES_ERROR
from clusterspec.check.health.logs.reloads import RELOAD_FAILED
from clusterspec.check.health.logs.rules import (
    CANNOT_CONNECT,
    CERTIFICATE_REJECTED,
    CREDENTIALS_REFUSED,
    DATA_UNUSABLE,
    ERROR_LOGGED,
    JOB_HANGS,
    NO_SPACE_LEFT,
    PERMISSION_DENIED,
    REQUESTS_FAIL,
    RESOURCE_EXHAUSTED,
)
from clusterspec.check.health.nodes.kubelets import KUBELET_REFUSES, KUBELET_UNREACHABLE
from tests.apiserver.objects import READY, container
from tests.apiserver.site import ago, said
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.rawlogs import GOES_ON, Answering, log, with_answers, with_log

FORBIDDEN = (
    'secrets is forbidden: User "system:serviceaccount:shop:default" cannot list resource "secrets" '
    'in API group "" in the namespace "shop"'
)


def logging(site, text, ages=GOES_ON, others=(), **more):
    site.workload("web", READY, **more)
    return with_log(site, log(text, ages, others))


@failing(ERROR_LOGGED)
def queue_is_gone(site):
    return logging(site, '{"level":50,"msg":"queue is gone"}')


@harmless(ERROR_LOGGED)
def empty_connection_of_a_probe(site):
    return logging(
        site,
        "ERROR invalid packet header",
        range(5, 125, 10),
        app={"readinessProbe": {"tcpSocket": {"port": 9090}}},
    )


@failing(NO_SPACE_LEFT)
@harmless(VOLUME_FULL)
def full_temporary_folder(site):
    return with_claim(site, "write /tmp/upload: no space left on device")


@harmless(NO_SPACE_LEFT)
def full_at_the_level_info(site):
    return logging(site, 'level=info msg="evicting" because="no space left on device"')


@failing(VOLUME_FULL)
def full_claim(site):
    return with_claim(site, "write /data/wal: no space left on device")


def with_claim(site, text):
    site.add("PersistentVolumeClaim", "data", {"phase": "Bound"})
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    app = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    return logging(site, text, app=app, volumes=volumes)


@failing(CERTIFICATE_REJECTED)
def unknown_authority(site):
    return logging(site, "Get https://login.example.org: x509: certificate signed by unknown authority")


@harmless(CERTIFICATE_REJECTED)
def certificate_of_a_visitor(site):
    text = "http: TLS handshake error from 10.0.0.1:40000: x509: certificate signed by unknown authority"
    return logging(site, text)


@failing(CREDENTIALS_REFUSED)
def own_password(site):
    return logging(site, 'error: pq: password authentication failed for user "shop"')


@harmless(CREDENTIALS_REFUSED)
def password_of_a_visitor(site):
    return logging(site, 'level=error msg="authentication failed" remote_addr=10.0.0.7')


@failing(PERMISSION_DENIED)
def read_only(site):
    return logging(site, "sh: can't create /data/state: Read-only file system")


@harmless(PERMISSION_DENIED)
def read_only_at_the_start(site):
    site.workload("web", {**READY, **said("Ready", "True", since=600)}, status={"readyReplicas": 1})
    return with_log(site, log("chown: /etc/app: Read-only file system", [605]))


@failing(RESOURCE_EXHAUSTED)
def out_of_files(site):
    return logging(site, "error: accept: too many open files")


@harmless(RESOURCE_EXHAUSTED)
def briefly_out_of_files(site):
    return logging(site, "error: accept: too many open files", range(60, 70), [(5, "served")])


@failing(DATA_UNUSABLE)
def malformed(site):
    return logging(site, "sqlite3.DatabaseError: database disk image is malformed")


@harmless(DATA_UNUSABLE)
def nothing_is_corrupt(site):
    return logging(site, "scrub done: 0 corrupt blocks")


@failing(CANNOT_CONNECT)
def refused(site):
    return logging(site, "ERR dial tcp 192.0.2.1:25: connection refused")


@harmless(CANNOT_CONNECT)
def traces_to_localhost(site):
    return logging(site, 'level=error msg="traces export: dial tcp [::1]:4318: connect: connection refused"')


@failing(REQUESTS_FAIL)
def uploads_fail(site):
    return logging(site, '10.0.0.7 - - "POST /upload HTTP/1.1" 500 12')


@harmless(REQUESTS_FAIL)
def standby(site):
    return logging(site, '10.0.0.1 - - "GET /health HTTP/1.1" 503 12')


@failing(causes.FORBIDDEN)
def forbidden(site):
    return logging(site, FORBIDDEN)


@harmless(causes.FORBIDDEN)
def forbidden_once(site):
    return logging(site, FORBIDDEN, [30], [(5, "caches are synced")])


def reconfigured(site, *lines):
    writes = [{"manager": "kubectl-edit", "time": ago(60), "fieldsV1": {"f:data": {"f:app.conf": {}}}}]
    site.add("ConfigMap", "settings", metadata={"managedFields": writes}, data={"app.conf": "a text"})
    status = {**READY, "containerStatuses": [container({"running": {"startedAt": ago(600)}}, ready=True)]}
    app = {"volumeMounts": [{"name": "settings", "mountPath": "/etc/app"}]}
    site.workload("web", status, app=app, volumes=[{"name": "settings", "configMap": {"name": "settings"}}])
    return with_log(site, log('level=error msg="Error reloading config"', [50], lines))


@failing(RELOAD_FAILED)
def rejected(site):
    return reconfigured(site)


@harmless(RELOAD_FAILED)
def accepted_later(site):
    return reconfigured(site, (20, 'level=info msg="Completed loading of configuration file"'))


def job(site, pod, status=None, **spec):
    site.add("CronJob", "dump", status, spec={"schedule": "* * * * *", **spec})
    site.add("Job", "last", metadata=site.owned("CronJob", "dump"))
    site.add("Pod", "web-0", pod, site.owned("Job", "last"), spec={"containers": [{"name": "app"}]})


@failing(JOB_HIDES_ERROR)
def dump_fails_in_a_pipe(site):
    job(site, {"phase": "Succeeded"})
    return with_log(site, log("pg_dump: error: server version mismatch", [40], [(30, "done")]))


@harmless(JOB_HIDES_ERROR)
def dump_waits_for_its_database(site):
    job(site, {"phase": "Succeeded"})
    return with_log(site, log("psql: error: connection refused", [40], [(30, "done")]))


def overrunning(site, text):
    job(site, READY, {"active": [{"name": "last"}], "lastScheduleTime": ago(130)}, concurrencyPolicy="Forbid")
    return with_log(site, log(text, [120]))


@failing(JOB_HANGS)
def silent_after_an_error(site):
    return overrunning(site, "error: the lock is held")


@harmless(JOB_HANGS)
def still_copying(site):
    return overrunning(site, "copying")


def on_a_node(site, answer):
    site.add("Node", "nuc", said("Ready", "True"))
    for name in ("web", "store"):
        site.workload(name, READY, nodeName="nuc")
    return with_answers(site, Answering(answer))


KUBELET = 'Get "https://192.0.2.10:10250/containerLogs/shop/web-0/app": '


@failing(KUBELET_REFUSES)
def expired_kubelet(site):
    return on_a_node(site, lambda *_: (500, f"{KUBELET}x509: certificate has expired or is not yet valid"))


@harmless(KUBELET_REFUSES)
def user_without_logs(site):
    return on_a_node(site, lambda *_: (403, 'pods "web-0" is forbidden: cannot get resource "pods/log"'))


@failing(KUBELET_UNREACHABLE)
def closed_port(site):
    return on_a_node(site, lambda *_: (500, f"{KUBELET}dial tcp 192.0.2.10:10250: i/o timeout"))


@harmless(KUBELET_UNREACHABLE)
def one_request_fails(site):
    return on_a_node(site, lambda pod, _: (500, f"{KUBELET}EOF") if pod == "store-0" else log("served"))
