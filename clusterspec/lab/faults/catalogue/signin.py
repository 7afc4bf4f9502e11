"""Login faults that are not visible in the identity provider's settings."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import add_to_namespace, edit_service_config

_GITEA = kubernetes.workload_path("gitea")
_MISROUTED_JWKS_PATH = {
    "path": "/realms/platform/protocol/openid-connect/certs",
    "pathType": "Exact",
    "backend": {"service": {"name": "test-web-server", "port": {"name": "http"}}},
}

IDENTITY_HEADER_BELIEVED = Fault(
    slug="identity_header_believed",
    kind=edit_service_config(
        "gitea", "app.ini", r"\[service\]\n", "[service]\nENABLE_REVERSE_PROXY_AUTHENTICATION = true\n"
    ),
    says="Gitea trusts a proxy authentication header that clients can forge",
    cause="ForgedIdentityAccepted",
    object="Ingress {services.gitea.namespace}/*",
    must_fail=("forged-identity-refused",),
    shows=symptoms.detect_rollout(_GITEA, "clusterspec/restarted-for"),
)
PROVIDER_KEYS_MISROUTED = Fault(
    slug="provider_keys_misrouted",
    kind=add_to_namespace(
        "{services.test-app.namespace}",
        "networking.k8s.io/v1",
        "Ingress",
        "certs",
        spec={
            "ingressClassName": "{ingress.class_name}",
            "rules": [{"host": "{services.identity.host}", "http": {"paths": [_MISROUTED_JWKS_PATH]}}],
        },
    ),
    says="another Ingress captures the identity provider's JWKS path",
    cause="KeysNotServed",
    object="IdentityProvider {services.identity.host}",
    must_fail=("provider-serves-keys",),
    # An application that has not cached the signing keys cannot verify tokens.
    may_fail=("identity/*", "networking/*", "certificates/*", "gitops/*"),
)
