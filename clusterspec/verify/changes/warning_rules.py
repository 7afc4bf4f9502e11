"""The rules for warnings that the cluster or an application has issued about a change."""

from clusterspec.core.findings.rule import Rule

WARNING_EVENT = Rule(
    "WarningEvent",
    summary="`verify` found a Warning Event about a changed object. The Event began after the change, and the "
    "object's status has not changed since.",
    remediation="",
    failing="After a change to a Certificate's key algorithm, cert-manager emits `CannotRegenerateKey`.",
    harmless="A new PVC had the Event `ProvisioningFailed`, and was then bound.",
    level="warning",
)
NEW_VALUE_WARNED = Rule(
    "NewValueWarned",
    summary="`verify` found a warning in the log of a restarted workload that quotes a value which the commit added.",
    remediation="Check the spelling of the value, and that this version of the application supports it.",
    failing="After a typo in a list, Gitea logs `[W] Invalid keys in default repo units: repo.issue`.",
    harmless="The application logs the new value as information.",
    level="warning",
)
