"""Extract the credential from an HTTP request, and recognize responses that reject it.

Together with `refusals`, this prevents account lockouts: a rejected credential is not sent again in the same run.
"""

import io
import json
import re
from collections.abc import Callable
from http import HTTPStatus
from urllib.parse import parse_qsl

import requests

from clusterspec.core.jsonobjects import parse_json_object
from clusterspec.core.redaction import names
from clusterspec.core.text import decode_base64
from clusterspec.probes import refusals
from clusterspec.probes.refusals import NOT_SENT_AGAIN, Credential, Refusal

_OTHER_REFUSALS = (
    # authentik returns {"detail": "Token invalid/expired"}.
    (HTTPStatus.FORBIDDEN, re.compile(r"Token invalid/expired")),
    # Vault returns "2 errors occurred:\n\t* permission denied\n\t* invalid token".
    (HTTPStatus.FORBIDDEN, re.compile(r"\* invalid token\b")),
    # Headscale 0.26 returns only this word.
    (HTTPStatus.INTERNAL_SERVER_ERROR, re.compile(r"\AUnauthorized\s*\Z")),
)
"""Credential rejections by products that do not use 401. Any other 403 only denies the request."""
_OAUTH_ERRORS = frozenset({"invalid_client", "invalid_grant", "invalid_token", "unauthorized_client"})
_FORM_CONTENT_TYPE = "application/x-www-form-urlencoded"


def is_credential_rejected(status: int, text: str) -> bool:
    """Return whether a response says that the request's credential is invalid."""
    return (
        status == HTTPStatus.UNAUTHORIZED
        or NOT_SENT_AGAIN in text
        or any(
            status == refusal_status and pattern.search(text) for refusal_status, pattern in _OTHER_REFUSALS
        )
    )


def send_once(
    request: requests.PreparedRequest, server: str, send: Callable[[], requests.Response]
) -> requests.Response:
    """Send a request; if the server has refused its credential before, return that refusal instead.

    Raises CannotObserve if another failed login could lock the account.
    """
    form = _parse_form(request)
    credential = _extract_credential(request, form, server)
    if credential is None:
        return send()
    with refusals.track_attempt(credential) as attempt:
        if attempt.earlier:
            return _replay_refusal(request, attempt.earlier)
        reply = send()
        attempt.refusal = _detect_refusal(reply, form)
        attempt.accepted = reply.status_code < HTTPStatus.INTERNAL_SERVER_ERROR
        return reply


def _parse_form(request: requests.PreparedRequest) -> dict[str, str]:
    body = request.body if request.headers.get("Content-Type", "").startswith(_FORM_CONTENT_TYPE) else None
    text = body.decode(errors="replace") if isinstance(body, bytes) else body
    return dict(parse_qsl(text)) if isinstance(text, str) else {}


def _extract_credential(
    request: requests.PreparedRequest, form: dict[str, str], server: str
) -> Credential | None:
    """Return a request's credential, if any. Login forms are ignored, because only test users sign in there."""
    if form.get("grant_type") == "password":
        return Credential(server, form.get("password", ""), form.get("username", ""))
    for name, value in request.headers.items():
        if value and names.is_login_header(name):
            scheme, _, encoded = str(value).partition(" ")
            # OAuth clients also use Basic authentication, but they are not accounts that can be locked.
            if scheme.lower() == "basic" and "grant_type" not in form:
                account, _, password = decode_base64(encoded).partition(":")
                return Credential(server, password, account) if password else Credential(server, encoded)
            return Credential(server, str(value))
    return None


def _detect_refusal(reply: requests.Response, form: dict[str, str]) -> Refusal | None:
    status = reply.status_code
    # RFC 6750, 3.1: the credential is valid, but lacks the scope for this request.
    if status < HTTPStatus.BAD_REQUEST or "insufficient_scope" in reply.headers.get("WWW-Authenticate", ""):
        return None
    error = str((parse_json_object(reply.content) or {}).get("error"))
    # RFC 6749, 5.2: a wrong password may be answered with 400.
    wrong_password = form.get("grant_type") == "password" and error == "invalid_grant"
    if wrong_password or is_credential_rejected(status, reply.content.decode(errors="replace")):
        return Refusal(status, error if error in _OAUTH_ERRORS else "")
    return None


def _replay_refusal(request: requests.PreparedRequest, refusal: Refusal) -> requests.Response:
    """Build a response that replays an earlier refusal, with the reason in the usual JSON error fields."""
    body: dict[str, object] = {"message": NOT_SENT_AGAIN, "errors": [NOT_SENT_AGAIN]}
    if refusal.error:
        body = {"error": refusal.error, "error_description": NOT_SENT_AGAIN}
    reply = requests.Response()
    reply.request, reply.url, reply.status_code = request, request.url or "", refusal.status
    reply.headers["Content-Type"] = "application/json"
    reply.raw = io.BytesIO(json.dumps(body).encode())
    return reply
