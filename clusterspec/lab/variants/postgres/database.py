"""CloudNativePG from the manifest of its release, a database with one known row, and its first backup."""

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.lab.units import rollout
from clusterspec.lab.variants.postgres import store
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAME, INSTANCES = "orders", 2
_OBJECTS = f"/apis/postgresql.cnpg.io/v1/namespaces/{store.NAMESPACE}"


def install_operator(lab: Lab) -> None:
    """Apply the operator, with its CRDs and webhooks."""
    lab.apply(lab.kustomize("cloudnative-pg", "cloudnative-pg"))


def admission_problems(lab: Lab) -> tuple[str, ...]:
    """Return why the operator's webhook does not admit the Cluster yet. Its Service is ready later than its pod."""
    if problems := rollout.readiness_problems(lab, "cnpg-system", "deployment/cnpg-controller-manager"):
        return problems
    process = lab.kubectl(
        "apply",
        "--server-side",
        "--force-conflicts",
        "--dry-run=server",
        "-f",
        "-",
        stdin=_render_cluster(lab),
        check=False,
    )
    return (process.stderr.strip(),) if process.returncode else ()


def _render_cluster(lab: Lab, instances: int = INSTANCES) -> str:
    return lab.render("database.yaml", name=NAME, instances=instances, store=store)


def create(lab: Lab, instances: int = INSTANCES) -> None:
    """Apply the Cluster."""
    lab.apply(_render_cluster(lab, instances))


def unmet_conditions(lab: Lab) -> tuple[str, ...]:
    """Return the conditions that the Cluster lacks."""
    cluster = lab.api().get(f"Cluster {NAME}", f"{_OBJECTS}/clusters/{NAME}") or {}
    conditions = {condition["type"]: condition for condition in get_list(cluster, "status", "conditions")}
    return tuple(
        f"{name}: {conditions.get(name, {}).get('message', 'not reported')} "
        f"({get_mapping(cluster, 'status').get('phase', 'no phase')})"
        for name in ("Ready", "ContinuousArchiving")
        if conditions.get(name, {}).get("status") != "True"
    )


def schedule_backups(lab: Lab) -> None:
    """Apply the ScheduledBackup, which takes the first backup at once."""
    lab.apply(lab.render("schedule.yaml", name=NAME, store=store))


def list_backup_phases(lab: Lab) -> list[str]:
    """Return the phase of each Backup."""
    return [
        get_mapping(backup, "status").get("phase", "")
        for backup in lab.api().list("Backups", f"{_OBJECTS}/backups")
    ]


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="cloudnative_pg",
        layer=Layer.SERVICES,
        needs=("nodes", "coredns", "object_store"),
        start=install_operator,
        gate=Gate(
            observe=admission_problems,
            expected="CloudNativePG's admission webhook accepts the Cluster",
            timeouts="workload",
            abort_if=rollout.find_fatal_problem,
        ),
    ),
    Unit(
        name="database",
        layer=Layer.SERVICES,
        needs=("cloudnative_pg", "volumes"),
        start=create,
        gate=Gate(
            observe=unmet_conditions,
            expected="the database is ready, and archives its WAL",
            timeouts="database",
        ),
    ),
    Unit(
        name="first_backup",
        layer=Layer.SERVICES,
        needs=("database",),
        start=schedule_backups,
        gate=Gate(
            observe=list_backup_phases,
            until=lambda backup_phases: "completed" in backup_phases,
            expected="a Backup is completed",
            timeouts="database",
        ),
    ),
)
