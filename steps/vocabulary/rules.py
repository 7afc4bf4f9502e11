"""Rules reported by shared steps, or by the steps of several categories."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NONE_EXISTS = Rule(
    "NoneExists",
    summary="An object that a scenario requires does not exist.",
    remediation="Create the object, or correct its name in the inventory or the scenario.",
)
WORKLOAD_INCOMPLETE = Rule(
    "WorkloadIncomplete",
    summary="A workload does not exist, or does not get all its pods up to date and ready in time.",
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
    summary="A machine is still on after it was switched off, or the reverse.",
    remediation="Check the machine's power state, and run its power command manually.",
)
TEST_POD_NOT_READY = Rule(
    "TestPodNotReady",
    summary="A pod that a scenario has started does not become ready in time.",
    remediation="Read the last state of the pods in the report. See whether their nodes are Ready, have room, and "
    "can pull the image.",
)
TEST_OBJECTS_REMAIN = Rule(
    "TestObjectsRemain",
    summary="Objects created by an earlier scenario are still being deleted.",
    remediation="Look for namespaces, Services and volumes that are Terminating, and for the controller of their "
    "finalizers.",
)
UNEXPECTED_ANSWER = Rule(
    "UnexpectedAnswer",
    summary="A host does not answer a request, or not as the scenario expects.",
    remediation="Repeat the request with `curl -v` from the same machine, and read the log of the proxy or "
    "application that responds.",
)
UNEXPECTED_CERTIFICATE = Rule(
    "UnexpectedCertificate",
    summary="A host presents no certificate, or one that is not trusted, expires too soon, or is not the expected "
    "one.",
    remediation="Look at the chain with `openssl s_client` from the same machine, and compare it with the Secret that"
    " its route names.",
)
UNEXPECTED_DNS_ANSWER = Rule(
    "UnexpectedDnsAnswer",
    summary="A name server or resolver does not answer a query, or not as the scenario expects.",
    remediation="Repeat the query with `dig` from the same machine, and compare the answer with that of the zone's "
    "primary name server.",
)
RECORD_NOT_WRITTEN = Rule(
    "RecordNotWritten",
    summary="The primary name server does not get the expected record for the host of a new Ingress in time.",
    remediation="Read the log of external-dns, and that of the primary name server.",
)
ZONE_NOT_TRANSFERRED = Rule(
    "ZoneNotTransferred",
    summary="The name server on the VPS does not get the primary's current zone in time.",
    remediation="Compare the SOA serials of both name servers, and read what their logs say about zone transfers.",
)
ADDRESS_NOT_ANNOUNCED = Rule(
    "AddressNotAnnounced",
    summary="No node, or not one of those expected, announces the address of a Service in time.",
    remediation="Read the logs of MetalLB's speakers, and see whether an L2Advertisement covers the pool and the "
    "nodes.",
)
SERVICE_NOT_ANSWERING = Rule(
    "ServiceNotAnswering",
    summary="The pods behind a Service of the type LoadBalancer do not all answer at its address.",
    remediation="See which machine answers ARP requests for the address, and check the Service proxy and the CNI on"
    " that node.",
)
IMAGE_NOT_PULLED = Rule(
    "ImageNotPulled",
    summary="A node does not pull an image.",
    remediation="Check that the node resolves the registry's name, reaches it, and trusts the root of its "
    "certificate.",
)
VAULT_SERVERS_DIFFER = Rule(
    "VaultServersDiffer",
    summary="The number of Vault servers differs from the inventory.",
    remediation="Compare the pods of Vault with vault.servers in the inventory, and correct the one that is wrong.",
)
VAULT_NOT_UNSEALED = Rule(
    "VaultNotUnsealed",
    summary="A Vault server does not report in time that it is unsealed.",
    remediation="Run `vault status` in the pod. Read the logs of the server and of the component that unseals it.",
)
PERSISTENT_LAYER_CHANGED = Rule(
    "PersistentLayerChanged",
    summary="The sealing key pair, or a Terraform state that is to survive a rebuild, has changed.",
    remediation="Restore the key pair or state from a backup, and find the bootstrap or destroy step that "
    "overwrote it.",
)
LOGIN_NOT_STARTED = Rule(
    "LoginNotStarted",
    summary="An application does not send a visitor to the identity provider.",
    remediation="Read the application's log, and check its OpenID Connect settings and that it reaches the issuer.",
)
CODE_NOT_ISSUED = Rule(
    "CodeNotIssued",
    summary="The identity provider does not send a permitted user back to the application with a code.",
    remediation="Read the provider's log of this login, and compare the client's settings with the inventory.",
)
LOGIN_NOT_COMPLETED = Rule(
    "LoginNotCompleted",
    summary="A login does not end with a session of the expected user at the application.",
    remediation="Read the logs of the application and of the identity provider at the time of this login.",
)
INVALID_LOGIN_NOT_REJECTED = Rule(
    "InvalidLoginNotRejected",
    summary="A login or a token request that must fail succeeds, or fails for another reason than the scenario "
    "expects.",
    remediation="If the request was accepted, check the access rules and OIDC settings of the application or "
    "provider that accepted it. Otherwise read that server's log.",
)
PROVIDER_ENDPOINT_FAILS = Rule(
    "ProviderEndpointFails",
    summary="An endpoint of the identity provider does not answer, or not with what OpenID Connect requires.",
    remediation="Request the endpoint with `curl -v` from the same machine, and read the logs of the provider and "
    "its proxy.",
)
