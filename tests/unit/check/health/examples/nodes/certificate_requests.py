from clusterspec.check.health.nodes.certificate_requests import NODE_CERTIFICATE_NOT_APPROVED
from tests.apiserver.objects import condition
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import node


def request(site, name, age, *conditions, user="system:node:a"):
    site.items.append(
        {
            "apiVersion": "certificates.k8s.io/v1",
            "kind": "CertificateSigningRequest",
            "metadata": {"name": name, "creationTimestamp": ago(age)},
            "spec": {"username": user, "signerName": "kubernetes.io/kubelet-serving"},
            "status": {"conditions": list(conditions)},
        }
    )


@failing(NODE_CERTIFICATE_NOT_APPROVED)
def pending(site):
    node(site, "a")
    request(site, "first", 1800)
    request(site, "second", 900)


@failing(NODE_CERTIFICATE_NOT_APPROVED)
def denied(site):
    node(site, "a")
    request(site, "first", 1800, condition("Denied", "True", "AddressNotAllowed"))


@harmless(NODE_CERTIFICATE_NOT_APPROVED)
def approved_later(site):
    node(site, "a")
    request(site, "first", 1800)
    request(site, "second", 900, condition("Approved", "True"))


@harmless(NODE_CERTIFICATE_NOT_APPROVED)
def abandoned_or_of_a_user(site):
    node(site, "a")
    request(site, "old", 7200)
    request(site, "of-a-user", 1800, user="a")
