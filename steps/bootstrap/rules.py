"""The ways in which the scenarios about bootstrap, destroy and rebuild fail."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

UNIT_NOT_READY = Rule(
    "UnitNotReady",
    summary="A unit of a bootstrap has failed, ran twice, never ran or was not planned.",
    remediation="Read the log of that unit in the bootstrap, and mend the first one that failed.",
)
UNIT_OUT_OF_ORDER = Rule(
    "UnitOutOfOrder",
    summary="A unit or a layer of a bootstrap started before one that it needs was ready, or the plan lacks "
    "that dependency.",
    remediation="Compare the dependencies of the units with the times in the report, and declare the one that is "
    "missing.",
)
BOOTSTRAP_TOO_SLOW = Rule(
    "BootstrapTooSlow",
    summary="A bootstrap takes longer than timeouts.bootstrap. It is only a warning unless the inventory sets "
    "that limit.",
    remediation="Find the slowest units in the report. If their times are right, raise timeouts.bootstrap in the "
    "inventory.",
)
START_NOT_CLEAN = Rule(
    "StartNotClean",
    summary="During a bootstrap a pod failed, restarted or lacked a Secret or ConfigMap, or a service of a node"
    " died.",
    remediation="Read its earlier log and its Events. If it started before something that it needs, declare that "
    "dependency.",
)
FLUX_NOT_SETTLED = Rule(
    "FluxNotSettled",
    summary="After a bootstrap, something that Flux applies does not become Ready in time.",
    remediation="Find the first object that is not Ready with `flux get all -A`, and read its message.",
)
SECOND_BOOTSTRAP_CHANGES = Rule(
    "SecondBootstrapChanges",
    summary="A second bootstrap creates, changes, replaces or deletes an object, or restarts a service of a "
    "node.",
    remediation="Find the unit that manages it, and the value that differs from one run to the next.",
)
DESTROY_INCOMPLETE = Rule(
    "DestroyIncomplete",
    summary="Something of the old cluster, other than layer 00, is left after a destroy.",
    remediation="Read the log of the destroy, and find out which layer has created what is left.",
)
TEST_OBJECT_NOT_CREATED = Rule(
    "TestObjectNotCreated",
    summary="kubectl cannot create an object for a scenario.",
    remediation="Read kubectl's error in the report, and check the rights of the kubeconfig.",
)
SEALED_SECRET_NOT_OPENED = Rule(
    "SealedSecretNotOpened",
    summary="A SealedSecret has no Secret, or after a rebuild one with other values.",
    remediation="Read the log of the Sealed Secrets controller, and check that it was given the key pair of layer "
    "00.",
)
DATA_NOT_REBUILT = Rule(
    "DataNotRebuilt",
    summary="Gitea or the identity provider has an account before its restore, or lacks the account or the commit "
    "of the backup afterwards.",
    remediation="Check which backup was restored, and that it holds both the database and the repositories.",
)
