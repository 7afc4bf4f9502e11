"""Tables for the patterns of unknown secrets, for what counts as public, and for archives and traces."""

import base64
import gzip
import io
import json
import struct
import zipfile
import zlib
from typing import Any
from urllib.parse import quote

import pytest

from clusterspec.core.redaction import encodings, packed, shapes, traces
from clusterspec.core.redaction.redactor import WITHHELD, Redactor, SecretFound

SECRET = "correct-horse"
MARK = "[redacted: s]"
BODY = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASC"
KEY = f"-----BEGIN PRIVATE KEY-----\n{BODY}\n0123456789abcdef\nshort-last-line\n-----END PRIVATE KEY-----\n"
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nMIIBszCCARwCCQ\n-----END CERTIFICATE-----\n"
PNG = b"\x89PNG\r\n\x1a\n"


def make_redactor() -> Redactor:
    return Redactor([("s", SECRET)], cookies=["app.id", "other"])


def encode(text: str, times: int = 1) -> str:
    return encode(base64.b64encode(text.encode()).decode(), times - 1) if times else text


def make_zip(members: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    return buffer.getvalue()


def read_zip(content: bytes | None) -> dict[str, bytes]:
    with zipfile.ZipFile(io.BytesIO(content or b"")) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def make_png(**chunks: bytes) -> bytes:
    return PNG + b"".join(
        struct.pack(">I", len(data))
        + kind.encode()
        + data
        + struct.pack(">I", zlib.crc32(kind.encode() + data))
        for kind, data in {"IHDR": b"size", **chunks, "IEND": b""}.items()
    )


@pytest.mark.parametrize("bundle", [CERTIFICATE + KEY, KEY + CERTIFICATE, (CERTIFICATE + KEY).encode()])
def test_a_certificate_with_its_private_key_is_a_secret(bundle: str | bytes) -> None:
    redactor = Redactor()
    redactor.know("s", bundle)
    assert redactor.text(f"a {BODY} b") == f"a {MARK} b"
    assert redactor.leaks(BODY.encode()) == ("s",)


def test_only_the_long_lines_of_a_private_key_are_redacted_on_their_own() -> None:
    text = "0123456789abcdef, short-last-line, -----END PRIVATE KEY-----"
    assert Redactor([("s", KEY)]).text(text) == f"{MARK}, short-last-line, -----END PRIVATE KEY-----"
    assert Redactor([("s", f"{BODY}\nuser: alice")]).leaks(BODY.encode()) == ("s",)


def test_the_ends_of_a_long_secret_are_found_by_the_final_scan() -> None:
    secret = BODY + "0123456789abcdef"
    assert [Redactor([("s", secret)]).leaks(end.encode()) for end in (secret[:24], secret[24:])] == [
        ("s",)
    ] * 2
    assert Redactor([("s", secret[:-1])]).leaks(secret[:24].encode()) == ()


def test_a_binary_secret_is_found_in_base64() -> None:
    redactor = Redactor()
    redactor.know("s", b"\xfb\xff\xbf\x80\x81\x82\xfb\xff\xbf")
    assert (
        redactor.text("a +/+/gIGC+/+/ -_-_gIGC-_-_ %2B%2F%2B%2FgIGC%2B%2F%2B%2F b")
        == f"a {MARK} {MARK} {MARK} b"
    )
    assert redactor.leaks(b"+/+/gIGC+/+/") == ("s",)


def test_a_secret_with_a_lone_surrogate_is_replaced() -> None:
    redactor = Redactor([("s", "pass\udce4word")])
    assert redactor.text("a pass\udce4word \udce5") == f"a {MARK} \\udce5"
    assert [redactor.data(["\udce5"]) for _ in range(2)] == [["\\udce5"]] * 2
    assert redactor._replace_known("\udce5 pass\udce4word") == f"\udce5 {MARK}"


def test_known_secrets_are_listed_without_duplicates_in_registration_order() -> None:
    redactor = Redactor([("a", "one"), ("b", "12345678"), ("c", "one"), ("d", " two    ")])
    assert redactor.known_since(1) == (("b", "12345678"), ("d", " two    "))
    assert (redactor.generation, redactor.weak) == (3, ("a", "d"))


@pytest.mark.parametrize(("where", "ending"), [(["x", "y"], "x and y."), ([], "an unknown part of the run.")])
def test_a_withheld_file_names_its_secrets_and_their_origin(where: list[str], ending: str) -> None:
    error = SecretFound("run.json", ["a", "b"], where)
    assert str(error) == f"run.json was not written because it contains a secret (a and b), from {ending}"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f"a {encode(SECRET, 2)} {encode('harmless text')}", f"a {MARK} {encode('harmless text')}"),
        (f"a {encode(f'x{SECRET}', 3)}", f"a {MARK}"),
        (f"a {encode(SECRET.replace('-', '&#45;'))}", f"a {MARK}"),
        (f"a {encode(SECRET.replace('-', '%25252D'))}", f"a {MARK}"),
        ("a " + encode("correct\\u002dhors\\x65"), f"a {MARK}"),
        (f"a\nb {encode(SECRET, 2).replace('W', '&#87;')}\nc", f"a\n{MARK}\nc"),
    ],
)
def test_a_secret_inside_nested_base64_is_replaced(text: str, expected: str) -> None:
    assert make_redactor().text(text) == expected
    assert make_redactor().leaks(text.encode()) == ("s",)


def test_a_secret_of_eight_characters_is_found_in_base64_and_with_an_escaped_quote() -> None:
    redactor = Redactor([("s", 'abc"defg')])
    assert redactor.leaks(encode('abc\\"defg').encode()) == ("s",)
    assert redactor.text("a YWJjImRlZmc b") == f"a {MARK} b"


def test_a_line_break_in_a_secret_is_found_escaped_inside_base64() -> None:
    assert Redactor([("s", "abcd\nefgh")]).text(encode("abcd\\nefgh")) == MARK


def test_data_is_withheld_if_a_number_is_a_secret() -> None:
    assert Redactor([("s", "1234567890")]).data({"pin": 1234567890}) == WITHHELD


def test_escaped_forms_cover_json_html_and_url_encodings() -> None:
    assert set(encodings.list_escaped_forms("ä/ <&>\"'!")) == {
        "ä/ <&>\"'!",
        "\\u00e4/ <&>\\\"'!",
        "ä/ <&>\\\"'!",
        "\\\\u00e4/ <&>\\\\\\\"'!",
        "\\u00e4\\/ <&>\\\"'!",
        "\\u00e4/ \\u003c\\u0026\\u003e\\\"'!",
        "ä/ <&>\"\\'!",
        "ä/ &lt;&amp;&gt;&quot;&#x27;!",
        "ä/ &lt;&amp;&gt;\"'!",
        "ä/ &lt;&amp;&gt;&quot;'!",
        "ä/ &lt;&amp;&gt;&#34;&#39;!",
        *(
            form
            for url in (
                "%C3%A4/%20%3C%26%3E%22%27%21",
                "%C3%A4%2F%20%3C%26%3E%22%27%21",
                "%C3%A4%2F+%3C%26%3E%22%27%21",
                "%C3%A4%2F%20%3C%26%3E%22'!",
            )
            for form in (url, url.lower(), quote(url, safe=""))
        ),
    }


@pytest.mark.parametrize(
    ("raw", "expected"),
    [
        (b"abcdef", {"YWJjZGVm"}),
        (b"abcdefgh", {"YWJjZGVmZ2", "FiY2RlZmdo", "hYmNkZWZna"}),
    ],
)
def test_base64_forms_omit_the_characters_that_depend_on_neighbours(raw: bytes, expected: set[str]) -> None:
    assert set(encodings.base64_forms(raw)) == expected


@pytest.mark.parametrize(
    ("cookie", "expected"),
    [
        ("plain", []),
        ("%22Xa%22", ["Xa"]),
        (f"!.{encode('0123456789abcdef').rstrip('=')}", ["0123456789abcdef"] * 2),
        (encode("0123456789abcde"), []),
        (f"{encode(chr(1) * 20)}.{encode('0123456789abcdef.x')}", ["0123456789abcdef.x", "0123456789abcdef"]),
        (encode("0123456789abcdef.x").replace("M", "M!!!!"), []),
        (base64.urlsafe_b64encode(b"???" * 6).decode(), ["???" * 6] * 2),
        (encode('{"sid": "0123456789abcdef", "name": "fedcba9876543210"}'), ["0123456789abcdef"]),
    ],
)
def test_secrets_embedded_in_a_cookie_are_extracted(cookie: str, expected: list[str]) -> None:
    assert list(encodings.extract_embedded_secrets(cookie)) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Authorization: ApiKey abc123", "Authorization: ApiKey [redacted: authorization]"),
        ("otpauth://totp/a?secret=MFRGGZDFMZTWQ2LK&b=c", "otpauth://totp/a?secret=[redacted: TOTP seed]&b=c"),
        ("app.id=1; appxid=2; other=3", "app.id=[redacted: cookie]; appxid=2; other=[redacted: cookie]"),
        ('"name": "app.id", "value": "a"', '"name": "app.id", "value": "[redacted: cookie]"'),
        (r"a\nCookie: a=1; b=2", r"a\nCookie: [redacted: cookie]"),
        (r"a\nSet-Cookie: a=1;", r"a\nSet-Cookie: a=[redacted: cookie];"),
        (r"a\nsessionid=1", r"a\nsessionid=[redacted: cookie]"),
        (r"a\nAuthorization: Basic abc", r"a\nAuthorization: Basic [redacted: authorization]"),
        (r"f(password=\'a b\', token=\'\')", r"f(password=\'[redacted: credential]\', token=\'\')"),
        ("<INPUT name=csrf value=a>", '<INPUT name=csrf value="[redacted: field]">'),
        ("kind: Secret\ndata:\n  a: YWJjZGVm", "kind: Secret\ndata:\n  a: [redacted: a Secret]"),
        ('{"kind": "Secret", "data": {"a": "b"}}', '{"kind": "Secret", "data": "[redacted: a Secret]"}'),
        (f"a {encode(KEY)[:61]} b", "a [redacted: private key] b"),
    ],
)
def test_a_pattern_redacts_only_the_value_and_keeps_its_label(text: str, expected: str) -> None:
    assert make_redactor().text(text) == expected


@pytest.mark.parametrize(
    "text",
    [
        '{"authorization": (not shown)}',
        '{"password": (not shown), "token": (not shown)}',
        "Set-Cookie: a=(not shown); sessionid=(not shown); app.id=(not shown)",
        "/?token=(not shown)",
        "<input name=user value=alice>",
        encode(CERTIFICATE)[:63],
    ],
)
def test_already_hidden_or_public_value_is_unchanged(text: str) -> None:
    assert make_redactor().text(text) == text


VALUE = "[redacted: value]"


@pytest.mark.parametrize(
    ("document", "changes"),
    [
        ({"kind": "Secret", "data": {"a": 1}, "type": "x"}, {"data": "[redacted: a Secret]"}),
        ({"kind": "ConfigMap", "data": {"a": 1}}, {}),
        ({"name": "Cookie", "value": "a", "note": "b"}, {"value": VALUE}),
        ({"name": "app.id", "value": "a"}, {"value": VALUE}),
        ({"name": "x", "value": "a", "expires": 1}, {"value": VALUE}),
        ({"name": "x", "value": "a", "httpOnly": True}, {"value": VALUE}),
        ({"name": "x", "value": f"a {SECRET}"}, {"value": f"a {MARK}"}),
        ({"name": "Cookie", "value": ""}, {}),
        ({"name": "Cookie", "value": 1}, {}),
        ({"name": 1, "value": "a"}, {}),
        ({"password": "a", "app.id": "b", "user": "c"}, {"password": VALUE, "app.id": VALUE}),
        ({"password": "", "token": None, "secret": MARK}, {}),
        ({"a": [{"app.id": "b"}, SECRET, None]}, {"a": [{"app.id": VALUE}, MARK, None]}),
    ],
)
def test_secret_fields_are_redacted_by_their_names(document: dict[str, Any], changes: dict[str, Any]) -> None:
    assert make_redactor().data(document) == document | changes
    assert json.loads(make_redactor().document(json.dumps(document))) == document | changes


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('{ "a":1 }', '{ "a":1 }'),
        (f'{{ "{SECRET}":"ä" }}', f'{{"{MARK}": "ä"}}'),
        (f"{{ {SECRET}", f"{{ {MARK}"),
    ],
)
def test_a_document_is_reformatted_only_if_it_had_a_secret(text: str, expected: str) -> None:
    assert make_redactor().document(text) == expected


@pytest.mark.parametrize(
    "name", ["AUTH_SESSION_ID", "KEYCLOAK_IDENTITY", "KC_RESTART", "authentik_csrf", "sessionid", "_csrf"]
)
def test_the_session_cookies_of_identity_providers_are_replaced(name: str) -> None:
    assert shapes.redact_patterns(f"a {name}=1") == f"a {name}=[redacted: cookie]"


def test_patterns_without_cookie_names_match_no_cookie() -> None:
    assert not shapes.compile_cookie_pattern([]).search("a=b; =c; XX=d")


def test_each_member_of_a_zip_is_redacted_by_its_format() -> None:
    members = {
        SECRET: (f"a {SECRET}".encode(), f"a {MARK}".encode()),
        "document": (b' {\n"app.id": "a"}', b'{"app.id": "[redacted: value]"}'),
        "list": (
            b'[{"name": "x", "value": "a", "expires": 1}]',
            b'[{"name": "x", "value": "%s", "expires": 1}]' % VALUE.encode(),
        ),
        "lines": (
            b'{"kind":"x","other":"a"}\n\n{ "b":1}',
            b'{"kind": "x", "other": "[redacted: value]"}\n\n{ "b":1}',
        ),
        "picture": (make_png(tEXt=b"note", IDAT=b"pixels"), make_png(IDAT=b"pixels")),
        "font": (b"wOFF\xff", b"wOFF\xff"),
        "empty": (b"", b""),
        "binary": (b"\xff", b"[redacted: the file is neither text nor an image]"),
    }
    redacted = make_redactor().redact_archive(make_zip({name: pair[0] for name, pair in members.items()}))
    assert read_zip(redacted) == {name.replace(SECRET, MARK): pair[1] for name, pair in members.items()}
    assert make_redactor().redact_archive(make_png(tEXt=b"note")) == make_png()
    assert make_redactor().redact_archive(b"text") is None


def test_compressed_chunks_names_and_nested_archives_are_unpacked() -> None:
    chunk = b"key\0\x78\x9c\xff" + zlib.compress(b"text")
    assert list(packed.unpack_contents(make_png(zTXt=chunk, IDAT=b"x"))) == [chunk + b"\ntext"]
    assert list(packed.unpack_contents(make_zip({"name": b"text"}))) == [b"text", b"name\n"]
    nested = gzip.compress(gzip.compress(gzip.compress(b"text")))
    assert list(packed.unpack_contents(nested))[-1] == b"text"
    with pytest.raises(ValueError, match=r"^the archive is nested too deeply$"):
        list(packed.unpack_contents(gzip.compress(nested)))


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (make_zip({"a": b"x" * 101}), "the unpacked archive exceeds 64 MiB"),
        (gzip.compress(b"x" * 200), "the gzip data exceeds 64 MiB, is truncated, or has trailing bytes"),
        (make_png()[:-12], "the PNG file is truncated"),
        (make_png()[:18], "the PNG file is truncated"),
    ],
    ids=["zip", "gzip", "PNG without an end", "PNG inside a chunk"],
)
def test_an_oversized_or_truncated_file_is_refused(
    content: bytes, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(packed, "_MAX_UNPACKED_BYTES", 100)
    with pytest.raises(ValueError, match=f"^{message}$"):
        list(packed.unpack_contents(content))
    if not content.startswith(b"\x1f"):
        with pytest.raises(ValueError, match=f"^{message}$"):
            make_redactor().redact_archive(content)
    largest = make_zip({"a": b"x" * 100})
    assert next(packed.unpack_contents(largest)) == read_zip(make_redactor().redact_archive(largest))["a"]


REMOVED = "[removed]"


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        ({"a": [SECRET, 1, "ä"], "b": [SECRET]}, {"a": [MARK, 1, "ä"], "b": [MARK]}),
        ({"cookies": [1], "postData": "a", "text": "b"}, {"cookies": [], "postData": None, "text": "b"}),
        ({"params": {"text": "a", "url": SECRET}}, {"params": {"text": REMOVED, "url": MARK}}),
        ({"result": {"value": "a"}, "params": SECRET}, {"result": {"value": REMOVED}, "params": MARK}),
        ({"name": "Referer", "value": "a"}, {"name": "Referer", "value": REMOVED}),
        ({"name": "Accept", "value": SECRET}, {"name": "Accept", "value": MARK}),
        (
            {"html": ["A", {"value": "a", "__playwright_value_": "b", "id": SECRET}, SECRET]},
            {"html": ["A", {"value": REMOVED, "__playwright_value_": REMOVED, "id": MARK}, MARK]},
        ),
        ({"html": ["A", {"value": "a"}]}, {"html": ["A", {"value": REMOVED}]}),
        ({"list": [1, {"value": "a"}]}, {"list": [1, {"value": "a"}]}),
        ({"html": "<INPUT value='a'>"}, {"html": f'<INPUT value="{REMOVED}">'}),
    ],
)
def test_secrets_are_redacted_from_trace_records(record: dict[str, Any], expected: dict[str, Any]) -> None:
    lines = b'\xff\n{"type": "log"}\n' + json.dumps(record).encode() + b"\n{}"
    redacted = traces.redact_trace(make_zip({"0.TRACE": lines}), make_redactor())
    assert read_zip(redacted) == {"0.TRACE": json.dumps(expected, ensure_ascii=False).encode() + b"\n{}"}


def test_a_trace_keeps_only_small_images_and_redacted_text(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(traces, "_MAX_MEMBER_BYTES", 40)
    members = {
        "a.png": b"x" * 40,
        "large.png": b"x" * 41,
        "a.js": b"x",
        "a.html": f"<input value='a'>{SECRET}".encode() + b"\xff",
    }
    assert read_zip(traces.redact_trace(make_zip(members), make_redactor())) == {
        "a.png": b"x" * 40,
        "a.html": f'<input value="{REMOVED}">{MARK}\ufffd'.encode(),
    }
    with pytest.raises(ValueError, match="not a zip file"):
        traces.redact_trace(b"text", make_redactor())
