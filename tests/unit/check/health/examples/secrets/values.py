from clusterspec.check.health.secrets.values import (
    EMPTY_VALUE,
    ENCODED_TWICE,
    NOT_DECODED,
    NOT_DECRYPTED,
    NOT_RENDERED,
    TRAILING_NEWLINE,
)
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.rawlogs import log, with_log

REFUSED = "error: password authentication failed"


def reads(site, text="ready", **values):
    site.add("Secret", "login", stringData=values)
    site.workload("web", READY, app={"envFrom": [{"secretRef": {"name": "login"}}]})
    return with_log(site, log(text))


@failing(NOT_DECRYPTED)
def encrypted(site):
    return reads(site, PASSWORD="ENC[AES256_GCM,data:abc,type:str]")


@harmless(NOT_DECRYPTED)
def encrypted_and_unused(site):
    site.add("Secret", "login", stringData={"PASSWORD": "ENC[AES256_GCM,data:abc,type:str]"})


@failing(NOT_RENDERED)
def placeholder(site):
    return reads(site, PASSWORD="${DB_PASSWORD}")


@harmless(NOT_RENDERED)
def script(site):
    return reads(site, START="exec server --home ${HOME}")


@failing(NOT_DECODED)
def encoded_file(site):
    return reads(site, **{"store.p12": "MIIK" * 20})


@harmless(NOT_DECODED)
def random_file(site):
    return reads(site, **{"session.key": "MIIK" * 20})


@failing(EMPTY_VALUE)
def empty(site):
    return reads(site, "error: API_KEY is not set", API_KEY="")


@harmless(EMPTY_VALUE)
def empty_and_unused(site):
    return reads(site, REFUSED, API_KEY="", PASSWORD="hunter2")


@failing(TRAILING_NEWLINE)
def newline(site):
    return reads(site, REFUSED, PASSWORD="hunter2\n")


@harmless(TRAILING_NEWLINE)
def newline_that_is_trimmed(site):
    return reads(site, PASSWORD="hunter2\n")


@failing(ENCODED_TWICE)
def encoded(site):
    return reads(site, REFUSED, PASSWORD="aHVudGVyMg==")


@harmless(ENCODED_TWICE)
def random_key(site):
    return reads(site, REFUSED, PASSWORD="q83vEjRWeJA=")
