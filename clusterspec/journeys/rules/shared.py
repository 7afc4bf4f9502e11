"""Steps shared by several features: the rules that they, or the steps of several categories, report."""

from clusterspec.core.findings.rule import Rule

NONE_EXISTS = Rule(
    "NoneExists",
    summary="An object that a scenario requires does not exist.",
    remediation="Create the object, or correct its name in the inventory or the scenario.",
)
WORKLOAD_INCOMPLETE = Rule(
    "WorkloadIncomplete",
    summary="A workload does not exist, or its pods are not all up to date and ready before the timeout.",
    remediation="Find the pods that are missing or not ready with `kubectl get pods -A`, and read their Events and "
    "logs.",
)
CONDITION_NOT_MET = Rule(
    "ConditionNotMet",
    summary="An object does not exist, or does not report a condition as True in time.",
    remediation="Check that the object exists, and read its status and Events: `kubectl describe`",
)
NODE_STATE_DIFFERS = Rule(
    "NodeStateDiffers",
    summary="The cluster's nodes differ from the inventory, or a node does not reach the expected state in time.",
    remediation="Compare `kubectl get nodes` with the inventory. Read the conditions of the node that differs, and "
    "the log of its kubelet.",
)
POWER_NOT_SWITCHED = Rule(
    "PowerNotSwitched",
    summary="A machine is still on after being powered off, or still off after being powered on.",
    remediation="Check the machine's power state, and run its power command manually.",
)
TEST_POD_NOT_READY = Rule(
    "TestPodNotReady",
    summary="A pod that a scenario has started does not become ready in time.",
    remediation="Read the pods' last state in the report. Check that their nodes are Ready, have enough free "
    "resources, and can pull the image.",
)
TEST_OBJECTS_REMAIN = Rule(
    "TestObjectsRemain",
    summary="Objects created by an earlier scenario are still being deleted.",
    remediation="Find the namespaces, Services and volumes that are stuck in Terminating, and check the "
    "controllers that handle their finalizers.",
)
UNEXPECTED_ANSWER = Rule(
    "UnexpectedAnswer",
    summary="An HTTP request to a host fails or returns an unexpected response.",
    remediation="Repeat the request with `curl -v` from the same machine, and read the log of the proxy or "
    "application that responds.",
)
UNEXPECTED_CERTIFICATE = Rule(
    "UnexpectedCertificate",
    summary="A host presents no certificate, or one that is not trusted, expires too soon, or is not the expected "
    "one.",
    remediation="Inspect the certificate chain with `openssl s_client` from the same machine, and compare it with "
    "the TLS Secret of the host's Ingress or route.",
)
UNEXPECTED_DNS_ANSWER = Rule(
    "UnexpectedDnsAnswer",
    summary="A DNS query to a name server or resolver fails or returns an unexpected response.",
    remediation="Repeat the query with `dig` from the same machine, then query the zone's primary name server and "
    "compare the responses.",
)
RECORD_NOT_WRITTEN = Rule(
    "RecordNotWritten",
    summary="The DNS record for a new Ingress host does not appear on the primary name server in time.",
    remediation="Read the logs of external-dns and the primary name server.",
)
ZONE_NOT_TRANSFERRED = Rule(
    "ZoneNotTransferred",
    summary="The secondary name server on the VPS does not receive the current zone from the primary in time.",
    remediation="Compare the SOA serials of both name servers, and check their logs for zone transfer errors.",
)
ADDRESS_NOT_ANNOUNCED = Rule(
    "AddressNotAnnounced",
    summary="A LoadBalancer Service's IP address is not announced in time, or is announced by an unexpected node.",
    remediation="Read the logs of MetalLB's speakers, and see whether an L2Advertisement covers the pool and the "
    "nodes.",
)
SERVICE_NOT_ANSWERING = Rule(
    "ServiceNotAnswering",
    summary="At least one pod behind a LoadBalancer Service is unreachable through the Service's external IP address.",
    remediation="See which machine answers ARP requests for the address, and check the Service proxy and the CNI on"
    " that node.",
)
IMAGE_NOT_PULLED = Rule(
    "ImageNotPulled",
    summary="A node fails to pull a container image.",
    remediation="Check that the node can resolve and reach the registry, and that it trusts the registry's CA.",
)
VAULT_SERVERS_DIFFER = Rule(
    "VaultServersDiffer",
    summary="The number of Vault servers differs from the inventory.",
    remediation="Compare the number of Vault pods with vault.servers in the inventory, and correct whichever is wrong.",
)
VAULT_NOT_UNSEALED = Rule(
    "VaultNotUnsealed",
    summary="A Vault server does not report in time that it is unsealed.",
    remediation="Run `vault status` in the pod. Read the logs of the server and of the component that unseals it.",
)
PERSISTENT_LAYER_CHANGED = Rule(
    "PersistentLayerChanged",
    summary="The Sealed Secrets key pair, or a Terraform state that must survive a rebuild, has changed.",
    remediation="Restore the key pair or state from a backup, and find the bootstrap or destroy step that "
    "overwrote it.",
)
LOGIN_NOT_STARTED = Rule(
    "LoginNotStarted",
    summary="An application does not redirect users to the identity provider to sign in.",
    remediation="Read the application's log, and check its OpenID Connect settings and that it reaches the issuer.",
)
CODE_NOT_ISSUED = Rule(
    "CodeNotIssued",
    summary="The identity provider does not redirect an authorized user back to the application with an "
    "authorization code.",
    remediation="Find this login in the identity provider's log, and compare the OIDC client's settings with the "
    "inventory.",
)
LOGIN_NOT_COMPLETED = Rule(
    "LoginNotCompleted",
    summary="After a login, the expected user is not signed in to the application.",
    remediation="Read the logs of the application and of the identity provider at the time of this login.",
)
INVALID_LOGIN_NOT_REJECTED = Rule(
    "InvalidLoginNotRejected",
    summary="A login or token request that should be rejected is accepted, or fails for an unexpected reason.",
    remediation="If the request was accepted, check the access rules and OIDC settings of the application or "
    "provider that accepted it. Otherwise read that server's log.",
)
PROVIDER_ENDPOINT_FAILS = Rule(
    "ProviderEndpointFails",
    summary="An identity provider endpoint is unreachable or returns an invalid OIDC response.",
    remediation="Request the endpoint with `curl -v` from the same machine, and read the logs of the provider and "
    "its proxy.",
)
