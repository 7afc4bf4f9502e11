"""Rules shared by the log analyzers."""

from clusterspec.core.findings.rule import CONTAINER_LOGS, Rule

NO_SPACE_LEFT = Rule(
    "NoSpaceLeft",
    summary="A ready container logs that a file system is full.",
    remediation="Free up space on the full file system, or expand it.",
    failing="A pod keeps logging `write /tmp/upload: no space left on device`.",
    harmless="`no space left on device` appears only in an info-level log line.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
CERTIFICATE_REJECTED = Rule(
    "CertificateRejected",
    summary="A ready container logs that it does not trust the certificate of a server.",
    remediation="Check that the server's certificate matches the hostname and is issued by a CA that the container "
    "trusts.",
    failing="A pod keeps logging `x509: certificate signed by unknown authority`.",
    harmless="A server logs that it has rejected a client certificate.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
PERMISSION_DENIED = Rule(
    "PermissionDenied",
    summary="A ready container logs that it is denied access to a file.",
    remediation="Check the file's owner and volume mount against the container's securityContext.",
    failing="A pod keeps logging `can't create /data/state: Read-only file system`.",
    harmless="A program logs the error once at startup and continues without the file.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
DATA_UNUSABLE = Rule(
    "DataUnusable",
    summary="A ready container logs that it cannot read or lock its data.",
    remediation="",
    failing="A pod keeps logging `database disk image is malformed`.",
    harmless="A pod logs `scrub done: 0 corrupt blocks`.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
REQUESTS_FAIL = Rule(
    "RequestsFail",
    summary="A ready container's access log shows status 500, 502 or 504 for at least one in five requests.",
    remediation="Repeat the request and inspect the response.",
    failing="For two minutes, every second upload has failed with HTTP 500.",
    harmless="A standby replica returns HTTP 503 to its probe.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
JOB_HANGS = Rule(
    "JobHangs",
    summary="A running Job has logged nothing since an error and blocks its CronJob's next run.",
    remediation="Set activeDeadlineSeconds in the CronJob's jobTemplate, so that a stuck Job is terminated.",
    failing="With `concurrencyPolicy: Forbid`, a Job still runs minutes after its log ended with an error.",
    harmless="The Job overruns its schedule, and its last line says that it is copying.",
    check="jobs",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
ERROR_LOGGED = Rule(
    "ErrorLogged",
    summary=(
        "A ready container keeps logging an error that no more specific rule recognizes. "
        "The error must have occurred five times and be ongoing, and a fifth of the lines since then must be errors."
    ),
    remediation="",
    failing='For two minutes a pod has logged `{"level":50,"msg":"queue is gone"}`, and little else.',
    harmless="A server logs an error for each connection that its TCP probe opens and closes.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
CREDENTIALS_REFUSED = Rule(
    "CredentialsRefused",
    summary="A container logs that a credential is refused. This is a problem if the container also fails a probe.",
    remediation="Check that the server accepts the password or token that the container is configured with.",
    failing="A pod keeps logging `password authentication failed` for its database.",
    harmless="A server logs a client's failed login, including the client's IP address.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
CANNOT_CONNECT = Rule(
    "CannotConnect",
    summary="A ready container logs that it cannot reach a server, or resolve its name.",
    remediation="Check that the server is running and that the container is configured with the correct hostname "
    "and port.",
    failing="A pod keeps logging `dial tcp 192.0.2.1:25: connection refused`.",
    harmless="A program fails to export traces to its default localhost endpoint, and tracing was never configured.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
RESOURCE_EXHAUSTED = Rule(
    "ResourceExhausted",
    summary="A ready container logs that it has reached a limit of memory, files, connections or requests.",
    remediation="Raise the limit named in the log, or reduce the container's usage.",
    failing="A pod keeps logging `accept: too many open files`.",
    harmless="The error lasted a few seconds, and the container has worked since.",
    check="workloads",
    level="warning",
    grace=60,
    needs=(CONTAINER_LOGS,),
)
