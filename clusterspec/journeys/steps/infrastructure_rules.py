"""Rules reported by the library steps for the network, Kubernetes, nodes, Vault and metrics."""

from clusterspec.core.findings.rule import Rule

PORT_NOT_OPEN = Rule(
    "PortNotOpen",
    summary="A TCP port that a scenario requires does not accept connections.",
    remediation="Check that the server listens on this port, and the routes, firewalls and NetworkPolicies "
    "between the client and the server.",
)
PORT_NOT_BLOCKED = Rule(
    "PortNotBlocked",
    summary="A TCP port accepts connections from a client that must not reach it.",
    remediation="Check the Service, firewall or NetworkPolicy that should keep this client out.",
)
OBJECT_FIELD_DIFFERS = Rule(
    "ObjectFieldDiffers",
    summary="An object does not exist, or one of its fields differs from the scenario.",
    remediation="Compare the object with the scenario, and correct whichever is wrong.",
)
POD_COMMAND_FAILED = Rule(
    "PodCommandFailed",
    summary="A command in a pod has an unexpected exit status or output.",
    remediation="Read the command's output in the report, and the log of the pod.",
)
CRON_JOB_RUN_FAILED = Rule(
    "CronJobRunFailed",
    summary="A Job that a scenario created from a CronJob failed, or did not finish in time.",
    remediation="Read the Events and logs of the Job's pods.",
)
NODE_SETTING_DIFFERS = Rule(
    "NodeSettingDiffers",
    summary="A sysctl, file, mount, kernel module or service of a node differs from the scenario.",
    remediation="Compare the node's configuration with the scenario, and correct whichever is wrong.",
)
VAULT_KEYS_UNAVAILABLE = Rule(
    "VaultKeysUnavailable",
    summary="Vault does not serve a secret with the keys that a scenario requires.",
    remediation="Check that Vault is unsealed, and compare the secret's path and keys with the scenario.",
)
METRIC_OUT_OF_BOUNDS = Rule(
    "MetricOutOfBounds",
    summary="A PromQL query returns no series, or a value outside the scenario's bound.",
    remediation="Graph the query in Prometheus to see when its result changed.",
)
