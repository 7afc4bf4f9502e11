from clusterspec.check.health.secrets.stores import STORE_NOT_VALIDATED
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


@failing(STORE_NOT_VALIDATED)
def store_without_status(site, age=3600):
    site.add("SecretStore", "vault", metadata={"creationTimestamp": ago(age)}, spec={})


@harmless(STORE_NOT_VALIDATED)
def new_store(site):
    store_without_status(site, 10)
