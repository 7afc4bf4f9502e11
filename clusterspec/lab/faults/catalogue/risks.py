"""Faults that exhaust capacity, let credentials expire, allow anonymous access, or make changes outside Git."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import etcd, files, identity, kubernetes, products, samples, zones
from clusterspec.lab.faults.kinds.certificates import generate_certificate
from clusterspec.lab.faults.kinds.products import RESOURCE_NAME
from clusterspec.lab.faults.kinds.samples import SAMPLE_NAMESPACE
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.web import anonymous
from clusterspec.probes.web.http import Response
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

_BOOTSTRAP_RERUN_FEATURE = ("bootstrap/second_run",)


def _is_serving_metrics(target: Target) -> bool:
    """Return whether /metrics serves metrics. Check the body, because the test website responds on every path."""
    vip = Pinned(target.vantages["workstation"], str(target.inventory.vips.ingress))
    response = anonymous.get(vip, expand_text(target, "https://{services.test-app.host}/metrics"))
    return isinstance(response, Response) and response.text.startswith("# HELP")


VOLUME_FILLED = Fault(
    slug="volume_filled",
    kind=Together(
        (
            samples.add_object(
                "v1",
                "PersistentVolume",
                "filled",
                namespaced=False,
                spec={
                    "capacity": {"storage": "1Ki"},
                    "accessModes": ["ReadWriteOnce"],
                    "storageClassName": "{storage.class_name}",
                    "hostPath": {"path": "/etc/containerd"},
                    "claimRef": {"namespace": SAMPLE_NAMESPACE, "name": "filled"},
                },
            ),
            samples.add_object(
                "v1",
                "PersistentVolumeClaim",
                "filled",
                spec={
                    "accessModes": ["ReadWriteOnce"],
                    "volumeName": "filled",
                    "resources": {"requests": {"storage": "1Ki"}},
                },
            ),
            samples.add_deployment(
                "filled", 1, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "filled"}}]
            ),
        )
    ),
    says="a volume holds more data than its PVC requested",
    cause="VolumeNearlyFull",
    object=f"PersistentVolumeClaim {SAMPLE_NAMESPACE}/filled",
    must_fail=("space-left",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "storage/volumes"),
    shows=symptoms.detect_ready_pods("Deployment", SAMPLE_NAMESPACE, "filled", 1),
)
QUOTA_USED_UP = Fault(
    slug="quota_used_up",
    kind=samples.add_object("v1", "ResourceQuota", "used-up", spec={"hard": {"services": "1"}}),
    says="a ResourceQuota allows no more Services",
    cause="QuotaNearlyFull",
    object=f"ResourceQuota {SAMPLE_NAMESPACE}/used-up",
    must_fail=("quotas-left",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
CONFIG_MAP_SWOLLEN = Fault(
    slug="config_map_swollen",
    kind=samples.add_object("v1", "ConfigMap", "swollen", data={"dashboard": "line\n" * 200_000}),
    says="a ConfigMap is close to the maximum object size",
    cause="ObjectNearlyTooLarge",
    object=f"ConfigMap {SAMPLE_NAMESPACE}/swollen",
    must_fail=("addresses-left",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
ETCD_QUOTA_NEAR = Fault(
    slug="etcd_quota_near",
    kind=Together(
        (
            etcd.AlarmsDisarmed(),
            files.change_command_line(
                "third control-plane node",
                "etcd",
                ("--log-level=warn", "--log-level=warn --quota-backend-bytes={above etcd}"),
            ),
        )
    ),
    says="an etcd member's database is close to its quota",
    cause="EtcdNearlyFull",
    object="etcd member *",
    must_fail=("etcd-space-left",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
    shows=Gate(
        lambda target: etcd.has_low_quota(target, "third control-plane node"),
        "the etcd member runs with the reduced storage quota",
        bool,
    ),
    alone=True,
)
STORED_CERTIFICATE_ENDING = Fault(
    slug="stored_certificate_ending",
    kind=samples.add_object(
        "v1",
        "ConfigMap",
        "ending",
        data={"client.crt": generate_certificate(["client.invalid"], by="an authority", days=3)[0].decode()},
    ),
    says="a certificate in a ConfigMap expires in three days",
    cause="ExpiresSoon",
    object=f"ConfigMap {SAMPLE_NAMESPACE}/ending",
    must_fail=("stored-credentials-last",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
VAULT_TOKEN_ENDING = Fault(
    slug="vault_token_ending",
    kind=products.TokenStored(kubernetes.collection_path("external-dns", "v1 secrets"), "47h"),
    says="a Secret holds a Vault token that expires in 47 hours",
    cause="ExpiresSoon",
    object=f"Secret {SAMPLE_NAMESPACE}/{RESOURCE_NAME}",
    must_fail=("vault-tokens-last",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
PROVIDER_KEY_ENDING = Fault(
    slug="provider_key_ending",
    kind=products.ProviderKeyAdded(days=3),
    says="the certificate of an identity provider key expires in three days",
    cause="ExpiresSoon",
    object="Keycloak realm *",
    must_fail=("issued-credentials-last",),
)
REPOSITORY_PUBLIC = Fault(
    slug="repository_public",
    kind=products.AddedToGitea(
        "/user/repos", {"name": RESOURCE_NAME, "private": False}, f"/repos/ADMINISTRATOR/{RESOURCE_NAME}"
    ),
    says="a Gitea repository is readable without a login",
    cause="AnonymousRead",
    object="Application gitea",
    must_fail=("applications-closed",),
)
SIGN_UP_OPENED = Fault(
    slug="sign_up_opened",
    kind=identity.ProviderChanged("realm", {"registrationAllowed": True}),
    says="anybody may sign up at the identity provider",
    cause="SignUpOpen",
    object="Application keycloak",
    must_fail=("provider-closed",),
)
METRICS_PUBLISHED = Fault(
    slug="metrics_published",
    kind=samples.add_object(
        "networking.k8s.io/v1",
        "Ingress",
        "metrics",
        spec={
            "ingressClassName": "{ingress.class_name}",
            "tls": [{"hosts": ["{services.test-app.host}"]}],
            "rules": [
                {
                    "host": "{services.test-app.host}",
                    "http": {
                        "paths": [
                            {
                                "path": "/metrics",
                                "pathType": "Exact",
                                "backend": {
                                    "service": {
                                        "name": "{services.external-dns.workload}",
                                        "port": {"number": 7979},
                                    }
                                },
                            }
                        ]
                    },
                }
            ],
        },
    ),
    says="an Ingress publishes the metrics of a controller",
    cause="InternalsPublic",
    object="Host {services.test-app.host}",
    must_fail=("internals-not-public",),
    may_fail=(*_BOOTSTRAP_RERUN_FEATURE, "networking/ingress", "only-planned-hosts-public"),
    shows=Gate(_is_serving_metrics, "the website serves metrics", bool),
)
ROLE_GRANTED_TO_ALL = Fault(
    slug="role_granted_to_all",
    kind=samples.add_role_binding(
        "RoleBinding", "for-all", "edit", {"kind": "Group", "name": "system:serviceaccounts"}
    ),
    says="every pod has permission to modify the objects in a namespace",
    cause="GrantedToEveryAccount",
    object=f"RoleBinding {SAMPLE_NAMESPACE}/for-all",
    must_fail=("nothing-granted-to-all",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
POD_MADE_ADMINISTRATOR = Fault(
    slug="pod_made_administrator",
    kind=samples.add_role_binding(
        "ClusterRoleBinding",
        "too-much",
        "cluster-admin",
        {"kind": "ServiceAccount", "namespace": SAMPLE_NAMESPACE, "name": "{services.external-dns.workload}"},
    ),
    says="an application's ServiceAccount is bound to cluster-admin",
    cause="PodAdministersCluster",
    object="ClusterRoleBinding too-much",
    must_fail=("no-pod-administers",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
VAULT_ROLE_UNBOUND = Fault(
    slug="vault_role_unbound",
    kind=products.AddedToVault(
        f"auth/kubernetes/role/{RESOURCE_NAME}",
        {"bound_service_account_names": ["*"], "bound_service_account_namespaces": ["*"]},
    ),
    says="a Vault role accepts every ServiceAccount",
    cause="BoundToEveryAccount",
    object=f"Vault role auth/kubernetes/role/{RESOURCE_NAME}",
    must_fail=("vault-roles-bound",),
)
VAULT_POLICY_ADDED = Fault(
    slug="vault_policy_added",
    kind=products.AddedToVault(
        f"sys/policies/acl/{RESOURCE_NAME}", {"policy": 'path "kv/*" { capabilities = ["list"] }'}
    ),
    says="Vault has a policy that was written by hand",
    cause="SettingAdded",
    object=f"Vault policy {RESOURCE_NAME}",
    must_fail=("settings-as-accepted[Vault]",),
)
REALM_CHANGED_BY_HAND = Fault(
    slug="realm_changed_by_hand",
    kind=identity.ProviderChanged("realm", {"ssoSessionMaxLifespan": 31536000}),
    says="the identity provider's session lifetime was manually raised to one year",
    cause="SettingChanged",
    object="Keycloak realm *",
    must_fail=("settings-as-accepted[the identity provider]",),
)
ORGANIZATION_ADDED = Fault(
    slug="organization_added",
    kind=products.AddedToGitea(
        "/orgs", {"username": RESOURCE_NAME, "visibility": "private"}, f"/orgs/{RESOURCE_NAME}"
    ),
    says="Gitea has an organization that was created manually",
    cause="SettingAdded",
    object=f"Gitea organization {RESOURCE_NAME}",
    must_fail=("settings-as-accepted[the applications]",),
)
RECORD_ADDED_BY_HAND = Fault(
    slug="record_added_by_hand",
    kind=zones.ZoneChanged(f"{RESOURCE_NAME} TXT", ('"by hand"',)),
    says="the zone has a record that was written by hand",
    cause="SettingAdded",
    object=f"DNS record {RESOURCE_NAME}.* TXT",
    must_fail=("settings-as-accepted[the zone]",),
    may_fail=("secondary-serves-every-record",),
)
BINDING_ADDED_BY_HAND = Fault(
    slug="binding_added_by_hand",
    kind=samples.add_role_binding("RoleBinding", "by-hand", "view", {"kind": "User", "name": "nobody"}),
    says="a RoleBinding was created manually",
    cause="SettingAdded",
    object=f"RoleBinding {SAMPLE_NAMESPACE}/by-hand",
    must_fail=("rbac-as-accepted",),
    may_fail=_BOOTSTRAP_RERUN_FEATURE,
)
BACKUP_JOB_DELETED = Fault(
    slug="backup_job_deleted",
    kind=Together(
        (
            kubernetes.ObjectChanged(
                "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/{gitops.namespace}/kustomizations/vault-snapshot",
                {"spec": {"suspend": True}},
            ),
            kubernetes.ObjectDeleted("/apis/batch/v1/namespaces/{vault snapshots}"),
        )
    ),
    says="the Vault snapshot CronJob was deleted while Flux was suspended",
    cause="Deleted",
    object="CronJob {services.vault.namespace}/*",
    must_fail=("nothing-lost",),
    may_fail=(
        *_BOOTSTRAP_RERUN_FEATURE,
        "platform/backups",
        "platform/restore_drill",
        "gitops/*",
        "objects-ready",
    ),
)
