"""Latent faults that take effect at the next restart, certificate renewal or node failure."""

import secrets as random
from base64 import b64encode

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes, samples, secrets, zones
from clusterspec.lab.faults.kinds.builders import add_pod_webhook
from clusterspec.lab.faults.kinds.samples import IDLE_CONTAINER, SAMPLE_NAMESPACE

_BOOTSTRAP_RERUN_FEATURE = ("bootstrap/second_run",)
_ISSUANCE_SCENARIOS = (
    "wildcard-certificate-issued",
    "due-certificate-renewed",
    "new-website-public",
    "removed-website-gone",
)
_OVERWRITE_DATABASE_SECRET = secrets.SecretOverwritten(
    kubernetes.collection_path("powerdns", "v1 secrets/mariadb"), "MARIADB_PASSWORD"
)


NEXT_POD_LACKS_CONFIG = Fault(
    slug="next_pod_lacks_config",
    kind=samples.add_leap_day_cron_job("lacks-config", {"envFrom": [{"configMapRef": {"name": "absent"}}]}),
    says="the next pod of a CronJob needs a ConfigMap that does not exist",
    cause="NotFound",
    object=f"ConfigMap {SAMPLE_NAMESPACE}/absent",
    must_fail=("next-pods-have-objects",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
NEXT_POD_LACKS_KEY = Fault(
    slug="next_pod_lacks_key",
    kind=samples.add_leap_day_cron_job(
        "lacks-key",
        {
            "env": [
                {"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "powerdns-api-key", "key": "absent"}}}
            ]
        },
    ),
    says="the next pod of a CronJob needs a key that its Secret does not have",
    cause="KeyNotFound",
    object=f"Secret {SAMPLE_NAMESPACE}/powerdns-api-key",
    must_fail=("next-pods-have-secrets",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
NEXT_POD_LACKS_NODE = Fault(
    slug="next_pod_lacks_node",
    kind=samples.add_leap_day_cron_job("lacks-node", {}, nodeSelector={"clusterspec/fault": "nowhere"}),
    says="the next pod of a CronJob selects a label that no node has",
    cause="NextPodUnschedulable",
    object=f"CronJob {SAMPLE_NAMESPACE}/lacks-node",
    must_fail=("next-pods-schedulable",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
IMAGE_WITHDRAWN = Fault(
    slug="image_withdrawn",
    kind=samples.add_leap_day_cron_job("lacks-image", {"image": "{mirrored registry}/withdrawn:1"}),
    says="the registry does not have the image of a CronJob",
    cause="ImageNotFound",
    object=f"CronJob {SAMPLE_NAMESPACE}/lacks-image",
    must_fail=("images-pullable",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
WEBHOOK_IN_OWN_WAY = Fault(
    slug="webhook_in_own_way",
    kind=add_pod_webhook(
        "in-own-way",
        {"namespace": "{services.test-app.namespace}", "name": "{website service}"},
        "{services.test-app.namespace}",
    ),
    says="an admission webhook intercepts the creation of its own pods",
    cause="WebhookBlocksItself",
    object="ValidatingWebhookConfiguration in-own-way",
    must_fail=("webhooks-restartable",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "next-pods-admitted"),
)
REPLICAS_HUDDLED = Fault(
    slug="replicas_huddled",
    kind=samples.add_deployment(
        "huddled",
        2,
        affinity={
            "podAffinity": {
                "requiredDuringSchedulingIgnoredDuringExecution": [
                    {
                        "topologyKey": "kubernetes.io/hostname",
                        "labelSelector": {"matchLabels": {"app": "huddled"}},
                    }
                ]
            }
        },
    ),
    says="both pods of a Deployment are on one node",
    cause="AllOnOneNode",
    object=f"Deployment {SAMPLE_NAMESPACE}/huddled",
    must_fail=("one-node-dispensable",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
    shows=symptoms.detect_ready_pods("Deployment", SAMPLE_NAMESPACE, "huddled", 2),
)
POD_MADE_BY_HAND = Fault(
    slug="pod_made_by_hand",
    kind=samples.add_object(
        "v1", "Pod", "by-hand", spec={"terminationGracePeriodSeconds": 0, "containers": [IDLE_CONTAINER]}
    ),
    says="a pod has no controller",
    cause="NoController",
    object=f"Pod {SAMPLE_NAMESPACE}/by-hand",
    must_fail=("pods-have-controllers",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
SECRET_CHANGED_AFTER_START = Fault(
    slug="secret_changed_after_start",
    kind=secrets.SecretOverwritten(kubernetes.collection_path("external-dns", "v1 secrets/powerdns-api-key")),
    says="a Secret has changed since the pod that uses it started",
    cause="ChangedSinceStart",
    object=f"Secret {SAMPLE_NAMESPACE}/powerdns-api-key",
    must_fail=("next-start-reads-same",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
DATABASE_PASSWORD_REPLACED = Fault(
    slug="database_password_replaced",
    kind=_OVERWRITE_DATABASE_SECRET,
    says="a database rejects the password that is stored in its Secret",
    cause="PasswordRejected",
    object="Secret {services.powerdns.namespace}/mariadb",
    must_fail=("database-passwords-valid",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
UNSEAL_KEY_REPLACED = Fault(
    slug="unseal_key_replaced",
    kind=secrets.SecretOverwritten(
        kubernetes.collection_path("vault", "v1 secrets/{vault.unseal_keys}"), "unseal-key", random.token_hex
    ),
    says="the stored unseal key cannot unseal Vault",
    cause="UnsealKeyWrong",
    object="Secret {services.vault.namespace}/{vault.unseal_keys}",
    must_fail=("unseal-keys-valid",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
SOLVER_KEY_REPLACED = Fault(
    slug="solver_key_replaced",
    kind=secrets.SecretOverwritten(
        kubernetes.collection_path("cert-manager", "v1 secrets/powerdns-tsig"),
        by=lambda: b64encode(random.token_bytes()).decode(),
    ),
    says="the TSIG key of cert-manager's solver does not match the key in PowerDNS",
    cause="SolverRefused",
    object="ClusterIssuer {acme.issuer}",
    must_fail=("renewals-possible",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, *_ISSUANCE_SCENARIOS),
)
CAA_FOR_ANOTHER = Fault(
    slug="caa_for_another",
    kind=zones.ZoneChanged("@ CAA", ('0 issue "authority.invalid"',)),
    says="a CAA record permits only a different CA",
    cause="CaaForbids",
    object="DNS record {cluster.domain} CAA",
    must_fail=("renewals-possible",),
    may_fail=(*_ISSUANCE_SCENARIOS, "secondary-serves-every-record"),
)
