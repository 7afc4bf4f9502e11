"""Steps for roadmap features that are not built yet."""

from clusterspec.core.findings.rule import Rule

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
    summary="An unauthenticated client can read or write an application's data.",
    remediation="Require a login, at the application or at its Ingress.",
)
TUNNEL_BYPASSED = Rule(
    "TunnelBypassed",
    summary="A pod that must use a VPN can reach the internet or resolve public hostnames outside the VPN tunnel.",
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
    summary="A Secret or ExternalSecret has a value that is not stored in Vault, so it cannot be changed there.",
    remediation="Store the current value in Vault, and let an ExternalSecret copy it from there.",
)
PASSWORD_NOT_ROTATED = Rule(
    "PasswordNotRotated",
    summary="A database rejects the current password from Vault, or still accepts the previous password.",
    remediation="Configure the database to set its user's password whenever this Secret changes, not only at its "
    "first start.",
)
IMAGE_NOT_CACHED = Rule(
    "ImageNotCached",
    summary="A node pulled an image from a mirrored registry, but the image is missing from the pull-through cache.",
    remediation="Check that the node's mirror URL for this registry points to the matching project in the "
    "pull-through cache.",
)
WRITES_NOT_SHARED = Rule(
    "WritesNotShared",
    summary="Pods on two nodes mount one volume, and do not see each other's files.",
    remediation="Check that the volumes of this StorageClass are on a file system that all nodes mount.",
)
NOT_SANDBOXED = Rule(
    "NotSandboxed",
    summary="A pod of gVisor's RuntimeClass does not start, or runs on the kernel of its node.",
    remediation="Check that the RuntimeClass handler matches a runtime configured in containerd on the node.",
)
VOLUME_ORPHANED = Rule(
    "VolumeOrphaned",
    summary="The hypervisor has a volume that belongs to no PersistentVolume.",
    remediation="Check whether the volume's data is still needed, and why the volume was not deleted when the "
    "cluster was last destroyed.",
)
TWO_OWNERS_ACCEPTED = Rule(
    "TwoOwnersAccepted",
    summary="The repository's Git hooks accept a commit that gives an object two owners.",
    remediation="Add `clusterspec decisions` to the repository's pre-commit hooks, and enable its rule `one-owner`.",
)
KEY_MADE_AGAIN = Rule(
    "KeyMadeAgain",
    summary="A Terraform plan or apply creates a new tailnet key although nothing has changed.",
    remediation="Create each tailnet key in a Terraform resource that is replaced only when its machine is replaced.",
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
