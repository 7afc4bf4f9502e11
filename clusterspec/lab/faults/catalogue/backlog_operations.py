"""Faults in the `backlog` lab variant: secret rotation, caches, volumes, sandboxing and repository automation."""

from collections.abc import Callable
from pathlib import Path

from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.catalogue import storage
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, kubernetes, process
from clusterspec.lab.faults.kinds.builders import add_to_namespace
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.target.target import Target
lazy from clusterspec.lab.variants.backlog.keyring import sealing_key as keyring

_VARIANT = "backlog"
_DEPLOYMENTS = "/apis/apps/v1/namespaces/ledger/deployments"
_DISABLE_RELOADER_PATCH = {"metadata": {"annotations": {"reloader.stakater.com/auto": None}}}
_PASSWORD_ROTATES_SCENARIO, _VAULT_USERS_ASK_FOR_RESTART_SCENARIO = (
    "planned-password-rotates",
    "vault-users-ask-for-restart",
)
_PROXY_PROJECT_SCENARIO, _PULLS_WITHOUT_UPSTREAM_SCENARIO = (
    "planned-proxy-project",
    "planned-pulls-without-upstream",
)
_QUAY_MIRROR_CONFIG = "/etc/containerd/certs.d/quay.example/hosts.toml"
_WRONG_CA_REPLACEMENT = (("mirror.pem", "upstream.pem"),)
_ORPHANED_VOLUME_NAME = "pvc-00000000-0000-0000-0000-000000000000_of_an_earlier_cluster"


def _edit_checkout_file(path: str, text: str, replacement: str) -> files.FileMade:
    """Return a fault kind that replaces text in a file of the operator's checkout."""
    return files.FileMade(
        files.LAYER_00, f"workspace/platform/{path}", _make_text_replacer(text, replacement)
    )


def _make_text_replacer(text: str, replacement: str) -> Callable[[Target, Path], None]:
    def replace_text(_target: Target, file: Path) -> None:
        file.write_text(file.read_text().replace(text, replacement))

    return replace_text


def _store_another_key(target: Target, _keyring_file: Path) -> None:
    lab = target_access.require_lab(target)
    key = lab.run(["openssl", "genrsa", "2048"])
    lab.run(keyring.build_command(lab.workspace, "private_key", "store", "--label=sealing.key"), stdin=key)


DATABASE_KEEPS_PASSWORD = Fault(
    slug="database_keeps_password",
    kind=kubernetes.ObjectChanged(f"{_DEPLOYMENTS}/database", _DISABLE_RELOADER_PATCH),
    says="a database is not restarted when its password changes, and so keeps the old one",
    cause="PasswordNotRotated",
    object="Secret ledger/database",
    must_fail=(_PASSWORD_ROTATES_SCENARIO,),
    may_fail=(_VAULT_USERS_ASK_FOR_RESTART_SCENARIO,),
    variant=_VARIANT,
)
APPLICATION_KEEPS_PASSWORD = Fault(
    slug="application_keeps_password",
    kind=kubernetes.ObjectChanged(f"{_DEPLOYMENTS}/ledger", _DISABLE_RELOADER_PATCH),
    says="an application is not restarted when the password of its database changes",
    cause="ServiceNotAnswering",
    object="Service ledger/ledger",
    must_fail=(_PASSWORD_ROTATES_SCENARIO,),
    may_fail=(_VAULT_USERS_ASK_FOR_RESTART_SCENARIO,),
    variant=_VARIANT,
)
SECRET_NOT_FROM_VAULT = Fault(
    slug="secret_not_from_vault",
    kind=Together(
        (
            add_to_namespace(
                "ledger",
                "generators.external-secrets.io/v1alpha1",
                "Password",
                "generated",
                spec={"length": 32, "noUpper": False, "allowRepeat": True},
            ),
            add_to_namespace(
                "ledger",
                "external-secrets.io/v1beta1",
                "ExternalSecret",
                "generated",
                spec={
                    "refreshInterval": "8760h",
                    "dataFrom": [{"sourceRef": {"generatorRef": {"kind": "Password", "name": "generated"}}}],
                },
            ),
        )
    ),
    says="an ExternalSecret gets its value from a generator and refreshes it only once a year",
    cause="NotFromVault",
    object="ExternalSecret ledger/generated",
    must_fail=("planned-secrets-from-vault",),
    may_fail=("planned-secrets-refreshed-daily", "no-object-beside-git", "no-outdated-generated-secret"),
    variant=_VARIANT,
)
_SECRET_CREATED_MANUALLY = Fault(
    slug="secret_created_manually",
    kind=kubernetes.ObjectAdded(
        "/api/v1/namespaces/ledger/secrets",
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "by-hand"},
            "stringData": {"user": "ledger"},
        },
        by="kubectl-create",
    ),
    says="a Secret was created manually with kubectl",
    cause="NotFromVault",
    object="Secret ledger/by-hand",
    must_fail=("planned-secrets-from-vault",),
    may_fail=("no-object-beside-git",),
    variant=_VARIANT,
)
SECRET_REFRESHED_YEARLY = Fault(
    slug="secret_refreshed_yearly",
    kind=kubernetes.ObjectChanged(
        "/apis/external-secrets.io/v1beta1/namespaces/ledger/externalsecrets/database",
        {"spec": {"refreshInterval": "8760h"}},
    ),
    says="a password change in Vault takes up to a year to reach its Secret",
    cause="NotYetBuilt",
    object="ExternalSecret ledger/database",
    must_fail=("planned-secrets-refreshed-daily",),
    variant=_VARIANT,
)
ONE_CACHE_SKIPPED = Fault(
    slug="one_cache_skipped",
    kind=files.FileChanged(on="first worker", paths=(_QUAY_MIRROR_CONFIG,), changes=_WRONG_CA_REPLACEMENT),
    says="the first worker does not trust the registry cache's certificate for one registry, and bypasses the cache",
    cause="ImageNotCached",
    object="Registry quay.example",
    must_fail=(_PROXY_PROJECT_SCENARIO,),
    may_fail=(_PULLS_WITHOUT_UPSTREAM_SCENARIO,),
    variant=_VARIANT,
)
ONE_CACHE_DISTRUSTED = Fault(
    slug="one_cache_distrusted",
    kind=files.FileChanged(on="second worker", paths=(_QUAY_MIRROR_CONFIG,), changes=_WRONG_CA_REPLACEMENT),
    says="the second worker does not trust the cache's certificate for one registry, so it depends on the "
    "upstream registry",
    cause="ImagePullBackOff",
    object="Pod */second-*",
    must_fail=(_PULLS_WITHOUT_UPSTREAM_SCENARIO,),
    variant=_VARIANT,
)
UPSTREAM_REGISTRIES_DOWN = Fault(
    slug="upstream_registries_down",
    kind=process.ProgramInterrupted("registry", "internet"),
    says="all public registries refuse connections",
    cause="ImagePullBackOff",
    object="Pod */first-*",
    must_fail=(_PROXY_PROJECT_SCENARIO,),
    may_fail=(_PULLS_WITHOUT_UPSTREAM_SCENARIO, "new-image-through-cache", "pulls-without-cache"),
    variant=_VARIANT,
)
SHARED_VOLUMES_UNSHARED = Fault(
    slug="shared_volumes_unshared",
    kind=storage.DISKS_UNSHARED.kind,
    says="the shared volumes are backed by node-local directories",
    cause="WritesNotShared",
    object="StorageClass moving",
    must_fail=("planned-shared-volume",),
    may_fail=(*storage.DISKS_UNSHARED.must_fail, *storage.DISKS_UNSHARED.may_fail),
    variant=_VARIANT,
)
SANDBOX_IS_RUNC = Fault(
    slug="sandbox_is_runc",
    kind=kubernetes.ObjectChanged(
        "/apis/node.k8s.io/v1/runtimeclasses/gvisor", {"handler": "runc"}, anew=True
    ),
    says="the gvisor RuntimeClass uses the runc handler",
    cause="NotSandboxed",
    object="RuntimeClass gvisor",
    must_fail=("planned-sandbox",),
    variant=_VARIANT,
)
VOLUME_ORPHANED = Fault(
    slug="volume_orphaned",
    kind=files.FileMade(files.HYPERVISOR, _ORPHANED_VOLUME_NAME, lambda _, file: file.touch()),
    says="the hypervisor has a volume left over from an earlier cluster",
    cause="VolumeOrphaned",
    object=f"Volume {_ORPHANED_VOLUME_NAME}",
    must_fail=("planned-no-orphaned-volume",),
    variant=_VARIANT,
)
KEYRING_HAS_OTHER_KEY = Fault(
    slug="keyring_has_other_key",
    kind=files.FileMade(files.LAYER_00, "workspace/keyring/keyrings/login.keyring", _store_another_key),
    says="the private key in the keyring is not the cluster's sealing key",
    cause="sealedsecret-wrong-keypair",
    object="SealingKey of {services.sealed-secrets.namespace}/{services.sealed-secrets.workload}",
    must_fail=("libsecret-has-sealing-key",),
    may_fail=("secrets/sealed_secrets", "sealing-key-strong"),
    variant=_VARIANT,
)
HOOK_IGNORES_VIOLATIONS = Fault(
    slug="hook_ignores_violations",
    kind=_edit_checkout_file(".githooks/pre-commit", 'HEAD "$staged"', 'HEAD "$staged" | cat'),
    says="the pre-commit hook pipes the output of its check, which hides the exit status",
    cause="TwoOwnersAccepted",
    object="Repository",
    must_fail=("planned-ownership-hook", "planned-helm-ownership-hook"),
    variant=_VARIANT,
)
KEYS_REPLACED_ALWAYS = Fault(
    slug="keys_replaced_always",
    kind=_edit_checkout_file(
        "terraform/tailnet-keys/main.tf", "triggers_replace = each.value", "triggers_replace = timestamp()"
    ),
    says="every Terraform apply creates new tailnet keys",
    cause="KeyMadeAgain",
    object="Block terraform_data.key*",
    must_fail=("planned-tailnet-keys-on-demand",),
    variant=_VARIANT,
)
LINT_RULES_DISABLED = Fault(
    slug="lint_rules_disabled",
    kind=_edit_checkout_file(
        ".tflint.hcl", 'providers" {\n  enabled = true', 'providers" {\n  enabled = false'
    ),
    says="the TFLint configuration disables the provider rules",
    cause="LintRuleOff",
    object="File .tflint.hcl",
    must_fail=("planned-tflint-rules",),
    variant=_VARIANT,
)
