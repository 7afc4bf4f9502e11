"""Secrets do not get out: known values in every encoding, shapes that secrets have, and files at last."""

import base64
import gzip
import html
import io
import json
import zipfile
from collections.abc import Callable
from urllib.parse import quote, quote_plus

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusterspec.core.redaction import redactor as redaction
from clusterspec.core.redaction.redactor import WITHHELD, Redactor

NASTY = 'p@ss "wörd"\\<&>\'/+?=%20'
KEY = """\
-----BEGIN PRIVATE KEY-----
MIIEvQIBADANBgkqhkiG9w0BAQEFAASC
BKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj
-----END PRIVATE KEY-----
"""
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMIIBszCCARwCCQ\n-----END CERTIFICATE-----\n"
JWT = "eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhbGljZSJ9.c2lnbmF0dXJl"

ENCODINGS = {
    "raw": lambda value: value,
    "json": lambda value: json.dumps({"a": value}),
    "json, all characters": lambda value: json.dumps({"a": value}, ensure_ascii=False),
    "json in json": lambda value: json.dumps(json.dumps({"a": value})),
    "repr": lambda value: f"Login(password={value!r})",
    "html": html.escape,
    "xml text": lambda value: html.escape(value, quote=False),
    "url": quote,
    "url, no slash": lambda value: quote(value, safe=""),
    "form": quote_plus,
    "base64": lambda value: base64.b64encode(value.encode()).decode(),
    "base64 for urls": lambda value: base64.urlsafe_b64encode(value.encode()).decode(),
    "basic authentication": lambda value: base64.b64encode(f"admin:{value}".encode()).decode(),
    "inside something longer, one off": lambda value: base64.b64encode(f"x{value}yy".encode()).decode(),
    "inside something longer, two off": lambda value: base64.b64encode(f"xx{value}y".encode()).decode(),
}


@pytest.mark.parametrize("encode", ENCODINGS.values(), ids=ENCODINGS.keys())
@pytest.mark.parametrize("secret", [NASTY, "correct-horse-battery-staple", "hunter2hunter2"])
def test_a_known_secret_is_detected_and_redacted_in_each_encoding(
    encode: Callable[[str], str], secret: str
) -> None:
    redactor = Redactor([("vault password", secret)])
    said = f"before {encode(secret)} after"
    assert redactor.leaks(said.encode()) == ("vault password",)
    cleaned = redactor.text(said)
    assert "[redacted: vault password]" in cleaned
    assert redactor.leaks(cleaned.encode()) == ()
    assert cleaned.startswith("before ")
    assert cleaned.endswith(" after")


@given(st.text(min_size=8, max_size=60), st.sampled_from(sorted(ENCODINGS)))
def test_no_secret_survives_any_encoding(secret: str, encoding: str) -> None:
    if not secret.strip() or len(secret.strip()) < redaction.MIN_DISTINCTIVE_LENGTH:
        return
    redactor = Redactor([("s", secret)])
    said = redactor.text(ENCODINGS[encoding](secret))
    assert redactor.leaks(said.encode("utf-8", "backslashreplace")) == ()


def test_each_line_of_a_private_key_is_redacted() -> None:
    redactor = Redactor([("sealing key", KEY)])
    indented = "".join(f"    {line}\n" for line in KEY.splitlines()[1:-1])
    assert "MIIEvQ" not in redactor.text(indented)
    assert "BKcwgg" not in redactor.text(indented)


def test_the_start_and_end_of_a_long_secret_are_redacted() -> None:
    token = "a1b2c3d4e5f6g7h8i9j0" * 4
    said = Redactor([("token", token)]).text(f"{token[:30]}...{token[-30:]}")
    assert token[:24] not in said
    assert token[-24:] not in said


SHAPES = {
    "private key": (KEY, "MIIEvQ"),
    "private key, cut off": (KEY[:70], "MIIEvQ"),
    "private key in JSON": (json.dumps({"tls.key": KEY}), "MIIEvQ"),
    "private key in base64": (
        f"client-key: {base64.b64encode(KEY.encode()).decode()}",
        base64.b64encode(KEY.encode()).decode()[40:80],
    ),
    "JWT": (f"token is {JWT}!", "c2lnbmF0dXJl"),
    "authorization header": ("Authorization: Basic YWRtaW46c2VjcmV0", "YWRtaW46c2VjcmV0"),
    "authorization in a dict": ("{'Authorization': 'Bearer abc.def-123'}", "abc.def-123"),
    "bearer token": ("curl -H 'bearer s3cr3t-t0ken-value'", "s3cr3t-t0ken-value"),
    "kubeconfig": ("    client-key-data: LS0tLS1CRUdJTiBFQyBQUklWQVRF\n", "LS0tLS1CRUdJTiBFQyBQUklWQVRF"),
    "yaml password": ("user: x\n  password: hunter22\n", "hunter22"),
    "json password": ('{"password": "hunter22", "b": 1}', "hunter22"),
    "cookie": ("Set-Cookie: session=abcdef0123456789; Path=/", "abcdef0123456789"),
    "query": ("GET /cb?code=abc123&state=x", "abc123"),
    "url with a password": ("postgres://gitea:hunter22@db/gitea", "hunter22"),
    "vault token": ("token hvs.CAESIJ0123456789abcdefghij", "CAESIJ0123456789"),
}


@pytest.mark.parametrize(("said", "secret"), SHAPES.values(), ids=SHAPES.keys())
def test_an_unregistered_secret_is_redacted_by_its_pattern(said: str, secret: str) -> None:
    cleaned = Redactor().text(said)
    assert secret not in cleaned
    assert "[redacted: " in cleaned
    assert Redactor().text(cleaned) == cleaned


ORDINARY = [
    CERTIFICATE,
    base64.b64encode(CERTIFICATE.encode()).decode(),
    "the bearer of bad news presents a bearer token",
    "authorization is by RBAC",
    "GET /healthz?verbose=1",
    "10.0.3.1:6443 answered in 0.02 s",
    "the private key is on the machine",
    "https://git.test-cluster.agentydragon.com/user",
]


@pytest.mark.parametrize("said", ORDINARY)
def test_ordinary_text_is_unchanged(said: str) -> None:
    assert Redactor([("s", "correct-horse")]).text(said) == said


def test_text_is_withheld_if_redaction_raises_an_exception(monkeypatch: pytest.MonkeyPatch) -> None:
    redactor = Redactor([("s", "correct-horse")])

    def broken(_: object) -> None:
        raise RuntimeError("correct-horse")

    # Undo here: the terminal's output of this test passes the same function.
    with monkeypatch.context() as patched:
        patched.setattr(redaction.words, "sanitize_text", broken)
        assert redactor.text("correct-horse") == WITHHELD


def test_previously_redacted_text_is_rescanned_for_new_secrets() -> None:
    redactor = Redactor([("s", "correct-horse")])
    said = "correct-horse battery-staple pin 1234"
    assert redactor.text(said) == "[redacted: s] battery-staple pin 1234"
    redactor.know("t", "battery-staple")
    assert redactor.text(said) == "[redacted: s] [redacted: t] pin 1234"
    redactor.know("w", "1234")
    assert redactor.text(said) == "[redacted: s] [redacted: t] pin [redacted: w]"


def test_an_incremental_scan_looks_only_for_newer_secrets() -> None:
    redactor = Redactor([("s", "correct-horse")])
    since = redactor.generation
    redactor.know("t", "battery-staple")
    assert redactor.leaks(b"correct-horse YmF0dGVyeS1zdGFwbGU=", since) == ("t",)
    assert not redactor.needs_rescan(b"correct-horse", since)
    assert redactor.needs_rescan(b"battery-staple", since)


def test_a_short_secret_is_redacted_only_as_a_whole_word_and_flagged_as_weak() -> None:
    redactor = Redactor([("router", "1234")])
    assert redactor.text("pin 1234, serial 99123400") == "pin [redacted: router], serial 99123400"
    assert redactor.weak == ("router",)
    assert redactor.leaks(b"1234") == ()


def test_an_empty_secret_is_ignored() -> None:
    redactor = Redactor([("a", ""), ("b", " \n")])
    assert redactor.text("a b c") == "a b c"
    assert redactor.weak == ()


def test_the_repr_of_the_redactor_hides_its_secrets() -> None:
    assert repr(Redactor([("s", "correct-horse")])) == "Redactor(knows 1 secrets)"


def test_a_secret_hidden_by_control_characters_or_colours_is_found() -> None:
    redactor = Redactor([("s", "correct-horse")])
    assert "horse" not in redactor.text("\x1b[31mcorrect-\x1b[0mhorse")


def test_secrets_in_nested_archives_are_found() -> None:
    redactor = Redactor([("s", "correct-horse")])
    inner = io.BytesIO()
    with zipfile.ZipFile(inner, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("trace.txt", "x" * 500 + "correct-horse")
    outer = io.BytesIO()
    with zipfile.ZipFile(outer, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("inner.zip", inner.getvalue())
    assert redactor.leaks_packed(outer.getvalue()) == ("s",)
    assert redactor.leaks_packed(gzip.compress(b"xx correct-horse")) == ("s",)
    assert redactor.leaks_packed(gzip.compress(b"nothing")) == ()


@pytest.mark.parametrize(
    "content",
    [
        lambda: b"PK\x03\x04 broken",
        lambda: gzip.compress(b"x")[:-4],
        lambda: gzip.compress(b"\0" * (65 * 1024 * 1024)),  # too slow for the collection in each worker
        lambda: gzip.compress(b"x") * 2,
    ],
    ids=["broken", "cut short", "a bomb", "two in one"],
)
def test_an_archive_that_cannot_be_scanned_counts_as_a_leak(content: Callable[[], bytes]) -> None:
    assert Redactor().leaks_packed(content()) == ("an archive that could not be checked",)


def test_a_private_key_is_a_leak_but_its_header_alone_is_not() -> None:
    assert Redactor().leaks(KEY.encode()) == ("private key",)
    assert Redactor().leaks(json.dumps(KEY).encode()) == ("private key",)
    assert Redactor().leaks(b"found -----BEGIN PRIVATE KEY----- in the file") == ()


CUT = {
    "at its end": f"token={'tok3n-'}{'q7Rz' * 6}",
    "at its beginning": f"{'q7Rz' * 8}-end of it",
    "in the middle": f"said tok3n-{'q7Rz' * 4}...{'q7Rz' * 4}-end",
}


@pytest.mark.parametrize("text", CUT.values(), ids=CUT)
def test_part_of_a_secret_in_truncated_text_is_redacted(text: str) -> None:
    cleaned = Redactor([("token", f"tok3n-{'q7Rz' * 12}-end")]).text(text)
    assert "q7Rz" not in cleaned
    assert "[redacted: token]" in cleaned


SESSION = "0c5a2f5e-6a2f-4a8e-9a4e-3c2f6d1b7e90"
CLAIMS = base64.b64encode(json.dumps({"sid": SESSION}).encode()).decode()
COOKIES = {
    "AUTH_SESSION_ID": f"{base64.urlsafe_b64encode(f'{SESSION}.Q2hlY2s'.encode()).decode().rstrip('=')}.node-1234",
    "authentik_session": f"eyJhbGciOiJIUzI1NiJ9.{CLAIMS}.c2ln",
    "quoted": f"%22{SESSION}%22",
}


@pytest.mark.parametrize("cookie", COOKIES.values(), ids=COOKIES)
def test_the_session_id_encoded_in_a_cookie_is_redacted(cookie: str) -> None:
    redactor = Redactor([("cookie", cookie)])
    assert redactor.text(f"session {SESSION} expired") == "session [redacted: cookie] expired"


def test_a_certificate_is_not_redacted() -> None:
    assert Redactor([("ca", CERTIFICATE)]).text(CERTIFICATE) == CERTIFICATE


@pytest.mark.parametrize(
    "form",
    [
        "{}\n",
        "{} root@git\r\n",
        "{0}\n\n@cert-authority {0}\n",
        "{}\n# git.example:22 SSH-2.0-OpenSSH_9.2p1\n",
    ],
)
def test_known_hosts_entries_are_not_redacted_but_a_token_beside_them_is(form: str) -> None:
    known = form.format(f"git.example,203.0.113.20 ssh-ed25519 AAAA{'C3Nz' * 16}")
    said = "git.example,203.0.113.20 does not answer"
    assert Redactor([("git-known-hosts", known)]).text(said) == said
    token = "a-token-of-some-length"
    assert token not in Redactor([("both", f"{known}{token}\n")]).text(f"it sent {token}")


def test_a_password_that_starts_with_a_hash_sign_is_redacted() -> None:
    assert (
        Redactor([("password", "#1-of-all-passwords")]).text("#1-of-all-passwords") == "[redacted: password]"
    )
