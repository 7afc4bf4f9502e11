"""The operator's permissions: the administrator's kubeconfig has the role cluster-admin."""

from clusterspec.probes.kubernetes import identity
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab


def start(lab: Lab) -> None:
    """Bind kubeadm's group of administrators; on a new cluster only the super-admin may do that."""
    process = lab.vantage("workstation").run(
        [
            str(lab.artifacts.bin / "kubectl"),
            f"--kubeconfig={lab.pki / 'super-admin.conf'}",
            "apply",
            "--server-side",
            "--force-conflicts",
            "-f",
            str(_write_manifest(lab)),
        ],
        timeout=30,
    )
    if process.returncode != 0:
        msg = f"the administrators' ClusterRoleBinding could not be applied: {process.stderr.strip()}"
        raise OSError(msg)


def _write_manifest(lab: Lab) -> str:
    file = lab.state / "operator_access.yaml"
    file.write_text(lab.render("operator_access.yaml"))
    return str(file)


UNIT: Unit[Lab] = Unit(
    name="operator_access",
    layer=Layer.INFRASTRUCTURE,
    needs=("apiserver", "api_vip"),
    start=start,
    gate=Gate(
        # Only an administrator may read this; a refusal raises CannotObserve and is retried.
        observe=lambda lab: identity(lab.api()),
        until=bool,
        expected="the operator is a cluster administrator",
        timeouts="apiserver",
    ),
)
