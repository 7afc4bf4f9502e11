"""Install Velero with `velero install`, and create a Schedule for one namespace and its first Backup."""

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.lab.units import credentials, rollout
from clusterspec.lab.variants.backups.applications import PHOTOS
from clusterspec.lab.variants.postgres import store
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAMESPACE, LOCATION, FIRST_BACKUP = "velero", "default", f"{PHOTOS}-first"
_OBJECTS = f"/apis/velero.io/v1/namespaces/{NAMESPACE}"
_OPTIONS = (
    "--use-node-agent",
    "--node-agent-configmap=node-agent",
    "--use-volume-snapshots=false",
    "--no-default-backup-location",
    # So that a test can make many backups, and see one expire.
    "--concurrent-backups=4",
    "--garbage-collection-frequency=30s",
    # A limit of 0 means unlimited.
    *(
        f"--{pod}-pod-{setting}"
        for pod in ("velero", "node-agent")
        for setting in ("cpu-request=10m", "mem-request=128Mi", "cpu-limit=0", "mem-limit=0")
    ),
)
_FAILED = ("PartiallyFailed", "Failed", "FailedValidation")
_QUOTED_ERRORS = 3


def _run_velero(lab: Lab, *arguments: str, stdin: str = "") -> None:
    argv = [str(lab.artifacts.bin / "velero"), f"--kubeconfig={lab.kubeconfig}", *arguments]
    process = lab.vantage("workstation").run(argv, timeout=300.0, stdin=stdin.encode())
    if process.returncode != 0:
        msg = f"`velero {arguments[0]}` failed: {process.stderr.strip()}"
        raise OSError(msg)


def install(lab: Lab) -> None:
    """Install the server and the node agent with the key of the object store, and apply the storage location."""
    key_id, key = (
        credentials.require_secret(lab, store.SECRET, secret_key, store.NAMESPACE)
        for secret_key in ("id", "key")
    )
    lab.apply(lab.render("velero_settings.yaml", namespace=NAMESPACE))
    images = lab.artifacts.images
    _run_velero(
        lab,
        *("install", "--apply", "--secret-file=/dev/stdin", *_OPTIONS),
        f"--image={images['velero']}",
        f"--plugins={images['velero-plugin-for-aws']}",
        stdin=f"[default]\naws_access_key_id={key_id.reveal()}\naws_secret_access_key={key.reveal()}\n",
    )
    lab.apply(lab.render("velero_location.yaml", name=LOCATION, namespace=NAMESPACE, store=store))


def readiness_problems(lab: Lab) -> tuple[str, ...]:
    """Return what is not rolled out, or why the storage location is not available."""
    if problems := rollout.readiness_problems(lab, NAMESPACE, "deployment/velero", "daemonset/node-agent"):
        return problems
    object_name = f"BackupStorageLocation {LOCATION}"
    status = get_mapping(
        lab.api().get(object_name, f"{_OBJECTS}/backupstoragelocations/{LOCATION}") or {}, "status"
    )
    return (
        ()
        if status.get("phase") == "Available"
        else (f"{object_name}: {status.get('message', 'not validated')}",)
    )


def schedule_backups(lab: Lab) -> None:
    """Apply the Schedule, and start its first Backup unless that exists."""
    lab.apply(lab.render("velero_schedule.yaml", name=PHOTOS, namespace=NAMESPACE, location=LOCATION))
    if read_backup_phase(lab) is None:
        _run_velero(lab, "backup", "create", FIRST_BACKUP, f"--from-schedule={PHOTOS}")


def read_backup_phase(lab: Lab) -> str | None:
    """Return the phase of the first Backup; None if it does not exist."""
    backup = lab.api().get(f"Backup {FIRST_BACKUP}", f"{_OBJECTS}/backups/{FIRST_BACKUP}", optional=True)
    return None if backup is None else get_mapping(backup, "status").get("phase", "New")


def _describe_backup(lab: Lab) -> str | None:
    """Return the phase of the first Backup, and the server's errors if it has failed: its status only counts them."""
    phase = read_backup_phase(lab)
    if phase not in _FAILED:
        return phase
    log = lab.kubectl("logs", f"--namespace={NAMESPACE}", "deployment/velero", check=False).stdout
    errors = [line for line in log.splitlines() if "level=error" in line and FIRST_BACKUP in line]
    return "\n".join((phase, *errors[:_QUOTED_ERRORS]))


def _failure_reason(description: str | None) -> str | None:
    return f"the Backup is {description}" if description and description.startswith(_FAILED) else None


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="velero",
        layer=Layer.SERVICES,
        # Velero reads the API's resources when it starts. A CRD that appears just then makes its backups fail.
        needs=("nodes", "coredns", "object_store", "k8up", "barman_cloud"),
        start=install,
        gate=Gate(
            observe=readiness_problems,
            expected="Velero runs, and reaches its storage location",
            timeouts="workload",
            abort_if=rollout.find_fatal_problem,
        ),
    ),
    Unit(
        name="velero_backup",
        layer=Layer.SERVICES,
        needs=("velero", PHOTOS),
        start=schedule_backups,
        gate=Gate(
            observe=_describe_backup,
            until=lambda backup_phase: backup_phase == "Completed",
            expected="Velero's first Backup is completed",
            timeouts="backup",
            abort_if=_failure_reason,
        ),
    ),
)
