"""Rules reported by the steps for roadmap features."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

APPLICATION_UNHEALTHY = Rule(
    "ApplicationUnhealthy",
    summary="A ready pod does not return the expected response at its application's health or version endpoint.",
    remediation="Read the pod's log.",
)
DATA_NOT_STORED = Rule(
    "DataNotStored",
    summary="An application does not store a scenario's test data, or does not return it.",
    remediation="Read the application's log, and check that it can write to its volume.",
)
FILE_LOST = Rule(
    "FileLost",
    summary="An application lost a file after its pod was replaced or the original file was deleted.",
    remediation="Store the application's data on a PersistentVolume. For a backup with `rclone sync`, set "
    "`--backup-dir`.",
)
OPEN_TO_STRANGERS = Rule(
    "DataOpenToStrangers",
    summary="A client without a login reads or writes an application's data.",
    remediation="Require a login, at the application or at its Ingress.",
)
TUNNEL_BYPASSED = Rule(
    "TunnelBypassed",
    summary="A pod with a VPN reaches the internet, or resolves public names, without it.",
    remediation="Configure the pod's firewall to drop all traffic outside the VPN tunnel, and use a DNS resolver "
    "inside the tunnel.",
)
NOT_YET_BUILT = Rule(
    "NotYetBuilt",
    summary="A roadmap feature is missing or does not work as planned.",
    remediation="Read the feature file for the requirement. If the feature is already deployed, inspect this object.",
)
NOT_FROM_VAULT = Rule(
    "NotFromVault",
    summary="An ExternalSecret has a value that is not stored in Vault, so it cannot be changed there.",
    remediation="Store the current value in Vault, and point the ExternalSecret to it.",
)
PASSWORD_NOT_ROTATED = Rule(
    "PasswordNotRotated",
    summary="A database does not accept the password that Vault has, or still accepts the former one.",
    remediation="Configure the database to set its user's password whenever this Secret changes, not only at its "
    "first start.",
)
IMAGE_NOT_CACHED = Rule(
    "ImageNotCached",
    summary="A node has pulled an image of a mirrored registry, and the cache does not have it.",
    remediation="Compare the node's mirror for this registry with the path of its project in the cache.",
)
WRITES_NOT_SHARED = Rule(
    "WritesNotShared",
    summary="Pods on two nodes mount one volume, and do not see each other's files.",
    remediation="Check that the volumes of this class are on a file system that all nodes mount.",
)
NOT_SANDBOXED = Rule(
    "NotSandboxed",
    summary="A pod of gVisor's RuntimeClass does not start, or runs on the kernel of its node.",
    remediation="Compare the handler of the class with the runtimes that containerd has on the node.",
)
VOLUME_ORPHANED = Rule(
    "VolumeOrphaned",
    summary="The hypervisor has a volume that belongs to no PersistentVolume.",
    remediation="See whether its data is still needed, and why the last destroy has left it.",
)
TWO_OWNERS_ACCEPTED = Rule(
    "TwoOwnersAccepted",
    summary="The hooks of the repository accept a commit by which two Kustomizations apply the same object.",
    remediation="Add `clusterspec decisions` to the hooks.",
)
KEY_MADE_AGAIN = Rule(
    "KeyMadeAgain",
    summary="A Terraform plan or apply creates a new tailnet key although nothing has changed.",
    remediation="Create each key in a resource that is replaced only with its machine.",
)
LINT_RULE_OFF = Rule(
    "LintRuleOff",
    summary="With the repository's settings, TFLint does not report a module that violates a rule.",
    remediation="Enable the rule in .tflint.hcl.",
)
LINT_ISSUE = Rule(
    "LintIssue",
    summary="TFLint finds an issue in the repository.",
    remediation="Correct the file as TFLint's message says.",
)
