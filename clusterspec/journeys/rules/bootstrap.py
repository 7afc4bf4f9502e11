"""Bootstrap from scratch, a second bootstrap, and destroy."""

from clusterspec.core.findings.rule import Rule

UNIT_NOT_READY = Rule(
    "UnitNotReady",
    summary="A bootstrap unit failed, ran twice, never ran, or is not in the plan.",
    remediation="Read the unit's bootstrap log, and fix the first unit that failed.",
    own_reasons=("RequestsDropped",),
)
UNIT_OUT_OF_ORDER = Rule(
    "UnitOutOfOrder",
    summary="A bootstrap unit or layer started before its dependency was ready, or the plan lacks that dependency.",
    remediation="Compare the dependencies of the units with the times in the report, and declare the one that is "
    "missing.",
)
BOOTSTRAP_TOO_SLOW = Rule(
    "BootstrapTooSlow",
    summary="A bootstrap takes longer than timeouts.bootstrap. It is only a warning unless the inventory sets "
    "that limit.",
    remediation="Find the slowest units in the report. If their durations are normal, raise timeouts.bootstrap in the "
    "inventory.",
)
START_NOT_CLEAN = Rule(
    "StartNotClean",
    summary="During a bootstrap, a pod failed, restarted or was missing a Secret or ConfigMap, or a node "
    "service crashed.",
    remediation="Read the previous log and the Events of the pod or service. If it started before one of its "
    "dependencies, declare that dependency.",
)
FLUX_NOT_SETTLED = Rule(
    "FluxNotSettled",
    summary="After a bootstrap, a resource managed by Flux does not become Ready in time.",
    remediation="Find the first object that is not Ready with `flux get all -A`, and read its message.",
)
SECOND_BOOTSTRAP_CHANGES = Rule(
    "SecondBootstrapChanges",
    summary="A second bootstrap creates, changes, replaces or deletes an object, or restarts a service of a "
    "node.",
    remediation="Find the unit that manages the object, and look for a value that changes between runs.",
)
DESTROY_INCOMPLETE = Rule(
    "DestroyIncomplete",
    summary="Resources of the old cluster, other than the persistent layer 00, remain after a destroy.",
    remediation="Read the destroy log, and find the layer that created the remaining resources.",
)
TEST_OBJECT_NOT_CREATED = Rule(
    "TestObjectNotCreated",
    summary="kubectl cannot create an object for a scenario.",
    remediation="Read kubectl's error in the report, and check the kubeconfig's RBAC permissions.",
)
SEALED_SECRET_NOT_OPENED = Rule(
    "SealedSecretNotOpened",
    summary="A SealedSecret has no Secret, or its Secret has different values after a rebuild.",
    remediation="Read the log of the Sealed Secrets controller, and check that it was given the persistent sealing "
    "key pair (Terraform layer 00).",
)
DATA_NOT_REBUILT = Rule(
    "DataNotRebuilt",
    summary="Gitea or the identity provider already has the test user before the restore, or the backed-up "
    "user or commit "
    "is missing after the restore.",
    remediation="Check which backup was restored, and that it holds both the database and the repositories.",
)
