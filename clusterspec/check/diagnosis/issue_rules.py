"""Rules for failures that are recognised only while diagnosing a failed scenario.

`findings.slugs` links each rule to its known issues by name, so no module imports these constants.
"""

from clusterspec.core.findings.rule import Rule

KUSTOMIZATION_CYCLE = Rule(
    "KustomizationCycle",
    summary="Kustomizations or bootstrap units depend on each other in a cycle.",
    remediation="Remove one dependency from the cycle, or split one of the Kustomizations in two.",
    failing="Two Kustomizations list each other in dependsOn.",
    harmless="Two Kustomizations depend on the same third one.",
)
HEALTH_CHECK_TIMEOUT_TOO_SHORT = Rule(
    "HealthCheckTimeoutTooShort",
    summary="A Kustomization failed its health check, but its workloads became ready afterwards.",
    remediation="Increase the timeout so that it covers a normal startup.",
    failing="The timeout is 10 s, and the pods need a minute to start.",
    harmless="One of the workloads is still not ready.",
)
API_VIP_UNREACHABLE = Rule(
    "ApiVipUnreachable",
    summary="The Kubernetes API responds on a control-plane node, but not at its VIP.",
    remediation="Start the service that manages the VIP (keepalived or Talos), or fix its health check.",
    failing="keepalived is stopped on every control-plane node.",
    harmless="The inventory lists `api-vip` in `out_of_reach.places`.",
)
ETCD_MEMBER_DOWN = Rule(
    "EtcdMemberDown",
    summary="One etcd member does not accept connections while the API is still ready.",
    remediation="Start etcd on that node. Replace the member only if its log says that its data is lost.",
    failing="etcd is stopped on one of three nodes.",
    harmless="A firewall blocks the etcd port of every node.",
)
ETCD_QUORUM_LOST = Rule(
    "EtcdQuorumLost",
    summary="No API server is ready, and at least half of the etcd members do not accept connections.",
    remediation="Start the stopped etcd members. Restore a snapshot only if most members have lost their data.",
    failing="Two of three members are stopped.",
    harmless="etcd listens only on loopback, and the API is ready.",
)
ETCD_NO_SPACE = Rule(
    "EtcdNoSpace",
    summary="etcd has raised the NOSPACE alarm and rejects writes.",
    remediation="Compact and defragment etcd, then run `etcdctl alarm disarm`.",
    failing="The database has reached its quota.",
    harmless="The database is large, but no alarm is active.",
)
PATH_MTU_BLACK_HOLE = Rule(
    "PathMtuBlackHole",
    summary="The tunnel to the VPS is configured so that large packets can be dropped silently.",
    remediation=(
        "Set net.ipv4.tcp_mtu_probing = 1 in the PowerDNS pod, and allow that sysctl in the kubelet. "
        "Keep the tunnel MTU at "
        "1280."
    ),
    failing="The PowerDNS pod has TCP MTU probing disabled.",
    harmless="The tunnel MTU is 1280 bytes, and probing is enabled.",
)
STALE_DS_RECORD = Rule(
    "StaleDsRecord",
    summary="The parent zone has a DS record for an unsigned zone.",
    remediation="Remove the DS record at the registrar, or sign the zone again with its key.",
    failing="DNSSEC was disabled, but the registrar still publishes the DS record.",
    harmless="The zone is unsigned and has no DS record.",
)
DNS_FORWARDING_WRONG = Rule(
    "DnsForwardingWrong",
    summary="CoreDNS does not forward the cluster's domain to the DNS VIP.",
    remediation="Add a block to the Corefile that forwards the domain to the DNS VIP.",
    failing="The Corefile still contains the previous DNS VIP.",
    harmless="Only other domains are forwarded to a public resolver.",
)
ZONE_SERIAL_DECREASED = Rule(
    "ZoneSerialDecreased",
    summary="The zone serial on the primary name server is lower than on the secondary.",
    remediation="Increase the zone serial on the primary until it exceeds the serial on the VPS.",
    failing="The primary's database was restored from an older backup.",
    harmless="The primary has a newer serial that is not transferred yet.",
)
TSIG_KEY_MISMATCH = Rule(
    "TsigKeyMismatch",
    summary="PowerDNS does not have the TSIG key that cert-manager uses.",
    remediation="Configure the same TSIG key in cert-manager and PowerDNS.",
    failing="The key was renamed in PowerDNS only.",
    harmless="PowerDNS has additional keys.",
)
GIT_BRANCH_WRONG = Rule(
    "GitBranchWrong",
    summary="A GitRepository follows a missing branch, or a different branch than the inventory specifies.",
    remediation="Correct spec.ref.branch.",
    failing="The platform's source still follows a feature branch.",
    harmless="An unrelated GitRepository follows a different branch, and that branch exists.",
)
DELETED_WHILE_IN_USE = Rule(
    "DeletedWhileInUse",
    summary="An object is marked for deletion, and only a finalizer prevents its removal.",
    remediation=(
        "Save the object's data before its pod exits. Annotate such objects with "
        "`kustomize.toolkit.fluxcd.io/prune: disabled`."
    ),
    failing="Flux pruned a PVC that a pod still mounts.",
    harmless="A PVC has a finalizer, but no deletion timestamp.",
)
HELM_RELEASE_PENDING = Rule(
    "HelmReleasePending",
    summary="The latest revision of a Helm release is still pending when a scenario fails.",
    remediation="Use `helm history` and `flux events` to find the object that Helm is waiting for, and fix it in Git.",
    failing="A release stays in pending-upgrade.",
    harmless="The latest revision is deployed.",
)
OIDC_CLIENT_PUBLIC = Rule(
    "OidcClientPublic",
    summary="An application's OIDC client does not require a client secret.",
    remediation="Make the OIDC client confidential, and give it the client secret that is stored in Vault.",
    failing="Gitea is registered as a public client.",
    harmless="The client is confidential and also uses PKCE.",
)
GROUPS_CLAIM_MISSING = Rule(
    "GroupsClaimMissing",
    summary="The identity provider omits the groups claim from the ID token or the userinfo response.",
    remediation="Add a groups mapper to the scope, and add the scope to the application's request.",
    failing="The groups mapper applies only to access tokens.",
    harmless="The mapper is configured, and a user belongs to no group.",
)
REDIRECT_URI_REJECTED = Rule(
    "RedirectUriRejected",
    summary="The identity provider rejects the redirect URI that an application sends.",
    remediation=(
        "If the application sends the correct redirect URI, register it with the identity provider. Otherwise, fix the "
        "application's public URL."
    ),
    failing="The application has a new hostname, but its OIDC client still has the old redirect URI.",
    harmless="The provider rejects a URI that a scenario altered on purpose.",
)
CLIENT_SECRET_REJECTED = Rule(
    "ClientSecretRejected",
    summary="The identity provider rejects an application's client credentials.",
    remediation="Make the provider and the application read the client secret from the same path in Vault.",
    failing="The token endpoint returns invalid_client.",
    harmless="The token endpoint returns invalid_grant for an invalid code.",
)
INGRESS_WITHOUT_ROOT_PATH = Rule(
    "IngressWithoutRootPath",
    summary="No Ingress routes the root path of a website.",
    remediation='Add the path "/" to the Ingress rule for this host.',
    failing="The only Ingress of a host has the path /app.",
    harmless="A Matrix server routes only its API paths.",
)
POD_ROUTE_MISSING = Rule(
    "PodRouteMissing",
    summary="A node has no route to the pods of another node.",
    remediation="Restart the CNI's agent on the node that has no route.",
    failing="The route to a worker's pod CIDR was deleted.",
    harmless="All routes exist, and a NetworkPolicy blocks the request.",
)
DNS_FORWARDING_LOOP = Rule(
    "DnsForwardingLoop",
    summary="The cluster DNS forwards queries to itself.",
    remediation="Configure the cluster DNS to forward queries to a resolver outside the cluster.",
    failing="The Corefile forwards public names to a loopback address.",
    harmless="CoreDNS forwards public names to the router.",
)
NODE_UNREACHABLE = Rule(
    "NodeUnreachable",
    summary="A node has stopped reporting its status, and its address is unreachable.",
    remediation="Check the machine's console. If the machine is off, power it on and find out why it shut down.",
    failing="A worker is powered off.",
    harmless="The node is listed in `cluster.optional_nodes`.",
)
KUBELET_UNRESPONSIVE = Rule(
    "KubeletUnresponsive",
    summary="The kubelet of a NotReady node accepts connections, but does not respond.",
    remediation="Read the kubelet's log on the node, then restart the kubelet.",
    failing="The kubelet process is paused.",
    harmless="The kubelet of a Ready node responds slowly.",
)
KUBELET_STOPPED = Rule(
    "KubeletStopped",
    summary="A node is Ready, but its kubelet service is stopped or refuses connections.",
    remediation="Reboot the node, then verify that a new pod starts on it.",
    failing="The kubelet service has failed, and the node's lease is still renewed.",
    harmless="The inventory lists `kubelets` in `out_of_reach.places`, and connections are refused.",
)
VPS_HANDSHAKE_FAILS = Rule(
    "VpsHandshakeFails",
    summary="TLS handshakes succeed at the ingress VIP, but fail for every website at the VPS.",
    remediation="Enable proxy_protocol on both the VPS and the ingress controller, or disable it on both.",
    failing="Only the VPS has the PROXY protocol enabled.",
    harmless="The VPS and the ingress controller both have the PROXY protocol enabled.",
)
STORE_KV_VERSION_MISMATCH = Rule(
    "StoreKvVersionMismatch",
    summary="A secret store is configured for Vault KV version 1, and none of its ExternalSecrets is Ready.",
    remediation="Set spec.provider.vault.version of the store to v2.",
    failing="The store specifies v1 for a version 2 engine.",
    harmless="The store specifies v1, and its ExternalSecrets are Ready.",
)
