from clusterspec.check.health.certificates.issuance import ISSUANCE_STUCK
from tests.apiserver.site import said
from tests.unit.check.health.examples import failing, harmless


def issuing(site, reason, since, **status):
    conditions = (
        said("Ready", "True")["conditions"] + said("Issuing", "True", reason, since=since)["conditions"]
    )
    site.add("Certificate", "web", {"conditions": conditions, **status}, spec={"secretName": "web"})


@failing(ISSUANCE_STUCK)
def key_may_not_be_regenerated(site):
    issuing(site, "SecretMismatch", 10)
    site.warn("CannotRegenerateKey", "User intervention required", "Certificate", "web", count=1)


@failing(ISSUANCE_STUCK)
def event_has_expired(site):
    issuing(site, "SecretMismatch", 7200)


@harmless(ISSUANCE_STUCK)
def renewal_has_begun(site):
    issuing(site, "Renewing", 60)


@harmless(ISSUANCE_STUCK)
def next_key_exists(site):
    issuing(site, "SecretMismatch", 600, nextPrivateKeySecretName="web-next")
