"""Look up an ACME account (RFC 8555, 7.3.1) and evaluate CAA records (RFC 8659).

The certificate renewal check uses both to predict whether the CA would issue the next certificate.
"""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any

from joserfc import jws
from joserfc.errors import JoseError
from joserfc.jwk import ECKey, RSAKey
from joserfc.registry import HeaderParameter

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object

_ACME_JWS_HEADERS = {name: HeaderParameter(name, "str") for name in ("nonce", "url")}
_MAX_NONCE_ATTEMPTS = 10
"""The number of attempts, because a CA may reject any nonce."""
_CAA_CRITICAL_FLAG = 128
_KNOWN_CAA_TAGS = frozenset(
    {"issue", "issuewild", "iodef", "issuemail", "issuevmc", "contactemail", "contactphone"}
)


@dataclass(frozen=True, slots=True)
class Account:
    """The result of looking up an ACME account.

    `refusal` says why the account is unusable, or is "". `identities` are the CA's domain names in CAA records, such
    as "letsencrypt.org".
    """

    refusal: str = ""
    identities: tuple[str, ...] = ()


def look_up_account(vantage: Vantage, directory: str, pem: bytes, verify: bool | Path) -> Account:  # noqa: FBT001 - as in `http`
    """Look up the account of a private key; none is created. Raises CannotObserve if the CA is busy."""
    reply = http.get(vantage, directory, verify=verify)
    urls = (read_json_object(reply) if isinstance(reply, http.Response) else None) or {}
    if "newAccount" not in urls or "newNonce" not in urls:
        return Account(_describe_refusal(vantage, reply))
    identities = tuple(get_mapping(urls, "meta").get("caaIdentities") or ())
    key = _parse_key(pem)
    if key is None:
        return Account("the ACME account's Secret holds no private key", identities)
    algorithm: Any = "RS256" if isinstance(key, RSAKey) else f"ES{key.curve_name[-3:].replace('521', '512')}"
    registry = jws.JWSRegistry(_ACME_JWS_HEADERS, algorithms=[algorithm])
    registry.max_header_length = 4096  # the JWS header holds the public key
    reply = http.request(vantage, "HEAD", urls["newNonce"], verify=verify)
    for _ in range(_MAX_NONCE_ATTEMPTS):
        if isinstance(reply, NetworkFailure):
            break
        public, nonce = key.as_dict(private=False), reply.headers.get("replay-nonce", "")
        header = {"alg": algorithm, "jwk": public, "nonce": nonce, "url": urls["newAccount"]}
        signed = jws.serialize_json(
            {"protected": header}, b'{"onlyReturnExisting":true}', key, registry=registry
        )
        body, headers = json.dumps(signed).encode(), {"Content-Type": "application/jose+json"}
        reply = http.request(vantage, "POST", urls["newAccount"], verify=verify, headers=headers, body=body)
        document = (read_json_object(reply) if isinstance(reply, http.Response) else None) or {}
        if document.get("status") == "valid":
            return Account("", identities)
        if not str(document.get("type")).endswith(":badNonce"):
            break
    return Account(_describe_refusal(vantage, reply), identities)


def _parse_key(pem: bytes) -> RSAKey | ECKey | None:
    for kind in (RSAKey, ECKey):
        try:
            key = kind.import_key(pem)
        except JoseError, TypeError, ValueError:
            continue
        return key if key.is_private else None
    return None


def _describe_refusal(vantage: Vantage, reply: http.Response | NetworkFailure) -> str:
    if isinstance(reply, NetworkFailure):
        return str(reply)
    if reply.status == HTTPStatus.TOO_MANY_REQUESTS or reply.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        raise CannotObserve("the ACME account", vantage.name, str(reply))
    document = read_json_object(reply) or {}
    if "type" in document:
        return f"{str(document['type']).rpartition(':')[2]}: {document.get('detail', '')}"
    return f"the account is {document['status']}" if "status" in document else str(reply)


def is_permitted(records: Iterable[str], identities: Iterable[str], *, wildcard: bool) -> bool:
    """Whether the CAA records of one name, each as '0 issue "ca.example"', permit a CA to issue."""
    by_tag: dict[str, set[str]] = {}
    for record in records:
        flags, tag, value = record.split(" ", 2)
        if int(flags) & _CAA_CRITICAL_FLAG and tag.lower() not in _KNOWN_CAA_TAGS:
            return False
        by_tag.setdefault(tag.lower(), set()).add(value.strip('"').partition(";")[0].strip().lower())
    permitted = (by_tag.get("issuewild") if wildcard else None) or by_tag.get("issue")
    return permitted is None or not permitted.isdisjoint(identities)
