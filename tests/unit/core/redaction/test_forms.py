"""A known secret is replaced in every form, with no remainder, and ordinary text stays."""

import base64
from random import Random

import pytest

from clusterspec.core.redaction import excerpts, index
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.describe import describe
from tests.unit.core.redaction import generated

PASSWORD = "correct horse&battery"
SEED = "JBSWY3DPEHPK3PXPGEZDGNBVGY3TQOJQ"
URI = f"otpauth://totp/Notes:alice?secret={SEED}&issuer=Notes&algorithm=SHA1&digits=6"
TOKEN = "Zk3q9Xw1Lm7Rt5Yp2Vb8Nc4Hd6Gf0Js"
PHRASE = "purple monkeys wash dishes every single morning"
MARK = "[redacted: s]"
GAP = " log".ljust(80)


def redact(secret: str, text: str) -> str:
    return Redactor([("s", secret)]).text(text)


@pytest.mark.parametrize("number", range(4))
def test_generated_secrets_are_fully_redacted_in_every_generated_form(number: int) -> None:
    random = Random(number)
    password, seed = generated.make_password(random), generated.make_seed(random)
    redactor = Redactor([("s", password), ("s", random.choice(generated.list_seed_files(seed)))])
    for _ in range(15):
        for form in (generated.write_password(random, password), generated.write_seed(random, seed)):
            text = f"before {form} after"
            assert generated.read_letters(redactor.text(text)) == "beforeafter", text
            assert redactor.leaks(text.encode()) == ("s",), text


WHOLE = [
    (PASSWORD, "correct horse&amp;battery"),
    (PASSWORD, "correct&#32;horse&#X26;amp;battery"),
    (PASSWORD, "&#x63;orrect%u0020horse\\046batter\\u{79}"),
    (PASSWORD, "\\U00000063orrect\\nhorse\\x26batter%2579"),
    (PASSWORD, "correct horse&ampbattery"),
    (PASSWORD, "correct&#x20horse&#38battery"),
    (f"{PASSWORD};1", "correct horse&ampbattery;1"),
    ("Käse<Brot", "K&aumlse&ltBrot"),
    ("salt&ltd-99", "salt&amp;ltd-99"),
    (PASSWORD, "CORRECT HORSE&BATTERY"),
    (PASSWORD, "correct <b>horse</b>&amp;<!-- -->battery"),
    (PASSWORD, "correct hor\nE   se&battery"),
    (f"  {PASSWORD}\n", PASSWORD),
    (SEED, "JBSW Y3DP EHPK 3PXP GEZD GNBV GY3T QOJQ"),
    (SEED, "jbsw-y3dp-ehpk-3pxp-gezd-gnbv-gy3t-qojq"),
    (SEED, base64.b32decode(SEED).hex(" ")),
    (SEED[:26], f"{SEED[:26]}======"),
    (generated.group(SEED[:26]), base64.b32decode(f"{SEED[:26]}======").hex()),
    (generated.group(SEED[:26].lower(), 4, "-") + "==\n", base64.b32decode(f"{SEED[:26]}======").hex()),
    (URI, generated.group(SEED)),
    (URI.upper(), SEED.lower()),
    (URI.replace(SEED, generated.group(SEED)), SEED),
    (URI.replace(SEED, generated.group(SEED, 4, "%20")), SEED),
    (URI.replace(SEED, "JBSWY3DP1"), "jbswy3dp1"),
    (base64.b32encode(b"KeycloakSecret123456").decode(), "KeycloakSecret123456"),
    ("hunter22", "HUNTER22"),
    ("hunter22", "hunt er22"),
    ("hunter22", "hu:nt:er:22"),
    ("hunter22", "hun\n  ter\u200b22"),
    ("xKqPzRtw", "xkqpzrtw"),
    ("changeme", "CHAN-GEME"),
    ("changeme", "change\xadme"),
    ("open the door", "open+the\\ door"),
    ("open a gates", "OPEN A GATES"),
    ("open a gates", "open a g ates"),
    ("abcd-efgh-ijkl", "ABCDEFGHIJKL"),
    ("1234 5678", "12345678"),
    ("a1b2cdefgh", "A 1B2C.defgh"),
    ("abcdefghijklmnop", "Abc defghijk.lmnop"),
    ("it's mine", "it'\"'\"'s mine"),
    ("it's mine", "it\u2019s mine"),
    ("it's mine", "it''s mine"),
    ("a'b'c-12", "a''b''c-12"),
    ("a'b'c-12", "a\u2018b\u2019c-12"),
    ("it\u2019s mine", "it's mine"),
    ('say "hi" 2', 'say ""hi"" 2'),
    ('say "hi"', 'say \\"\\"hi\\"\\"'),
    ('say "hi"', "say \u201chi\u201d"),
    (f'"{TOKEN}"', f'""{TOKEN}""'),
    ("Käse=Brot&", "K=C3=A4se=3DBr=\r\not&"),
    ("hunter22", "hunt=\r\ner22"),
    (PASSWORD, "correct_horse=26battery"),
    (PASSWORD, "correct=20horse=26battery"),
    (f"{TOKEN}==", f"{TOKEN}=3D=3D"),
    (PASSWORD, PASSWORD.encode().hex()),
    ("changeme", b"changeme".hex(":").upper()),
    ("back\\slash", "back" + "\\" * 16 + "slash"),
    ("straße-1", "STRASSE-1"),
    ("Käse-Brot", "Ka\u0308se-Brot"),
    ("Ka\u0308se-Brot", "K&auml;se-Brot"),
    ("ÄÖÜ-1-éèêë", "äöü-1-ÉÈÊË"),
    ("pass€word😀1", "pass\\%E2\\%82\\%ACword\\ud83d\\ude001"),
    ("100%25 sure", "100%25252525 sure"),
    ("a&amp;b&lt;c", "a&amp;amp;b&amp;lt;c"),
    ("abc&#65;defg", "abcAdefg"),
    ("a&amp;b!c", "a&b!c"),
    ("ab%41cdefg", "ab&#37;41cdefg"),
    ("!@#$%^&*", "!@#$%^&amp;*"),
    (f"<{TOKEN}>!", f"&lt;{TOKEN.lower()}&gt;!"),
    (f"$({TOKEN} )", f"\\$\\({TOKEN.lower()}\\ \\)"),
    (f"{TOKEN}( )", f"{TOKEN}(+)"),
    (f"{TOKEN}!?", f"{TOKEN}\n  !?"),
    ("postgres://app:pw@db/app", "postgres:\\/\\/APP:pw&#64;db\\/app"),
    (TOKEN, base64.b64encode(f"user:{TOKEN}!".encode()).decode()),
]


@pytest.mark.parametrize(("secret", "form"), WHOLE)
def test_encoded_secret_is_fully_replaced_and_found_by_the_final_scan(secret: str, form: str) -> None:
    redactor = Redactor([("s", secret)])
    assert redactor.text(f"é%20 {form} &lt;x, {form}") == f"é%20 {MARK} &lt;x, {MARK}"
    assert redactor.leaks(b"\xff" + form.encode()) == ("s",)
    assert redactor.leaks(form.encode(), recurs=False) == ("s",)


ORDINARY = [
    ("changeme", "Change me, CHANGEME or Changeme"),
    ("hunter22", "hunter 22"),
    ("admin123", "admin 123"),
    ("kubernetes", "KUBERNETES_SERVICE_HOST in Kubernetes"),
    ("grafana-one", "GRAFANA-ONE"),
    ("Administrator", "the administrator"),
    ("Administrator&", "the Administrator"),
    ("pin1", b"pin1".hex()),
    ("test-user", "the test user"),
    ("one-three-five", "one, three, five"),
    ("a1b2cdefg", "a 1b2c.defg"),
    ("ab1cdefghij", "ab 1cdefg.hij"),
    ("abcdefghijklmno", "abc defghijk.lmno"),
    ("abc1234", "ABC1234 ab c1 23 4"),
    ("&#65;&#66;&#67;", "ABC"),
    ("&amp;&amp;", "a && b"),
    (PASSWORD, "the correct battery is a horse"),
    (PHRASE, "Purple monkeys wash dishes"),
    (PASSWORD, "it is correct… and …battery, or correct ... battery"),
    (PASSWORD, "incorrect h[redacted: x]&batteryx, co[redacted: x]ery"),
    (TOKEN, f"{TOKEN[:11]} and {TOKEN[-11:]}, {TOKEN[:5]}…{TOKEN[-5:]}"),
    (TOKEN[:15], TOKEN[:14]),
    (f"eyJhbGciOiJI{TOKEN}", "eyJhbGciOiJIUzI1NiJ9"),
    ("https://git.example.org/a/b", "https://git.example.org/c, git example org a b, https://[redacted: x]"),
    (URI, "otpauth://totp/Notes:alice?issuer=Notes&algorithm=SHA1&digits=6"),
    (PASSWORD, "&nosuch; &#9999999; \\U00ffffff \xed\xa0\xa0 100%"),
]


@pytest.mark.parametrize(("secret", "text"), ORDINARY)
def test_text_that_only_resembles_a_secret_is_unchanged(secret: str, text: str) -> None:
    redactor = Redactor([("s", secret)])
    assert redactor.text(text) == text
    assert redactor.leaks(text.encode()) == ()


PIECES = [
    (TOKEN, f"a {TOKEN[:12]} b {TOKEN} c", f"a {MARK} b {MARK} c"),
    (TOKEN, f"a {TOKEN[-12:]} b {TOKEN} c", f"a {MARK} b {MARK} c"),
    (TOKEN[:16], f"a {TOKEN[:13]}, b", f"a {MARK}, b"),
    (TOKEN, f"a {TOKEN[:14]} b {TOKEN[:15].lower()} c", f"a {MARK} b {MARK} c"),
    (TOKEN, f"a {TOKEN[-15:].upper()} c", f"a {MARK} c"),
    (TOKEN, f"a {TOKEN[:14]}X{TOKEN[15:20]}", f"a {MARK}X{TOKEN[15:20]}"),
    (SEED, "key JBSW Y3DP EHPK 3P", f"key {MARK}"),
    ("ABCDEFGHIJKLMNOPQRST", "key abcd efgh ijkl m", f"key {MARK}"),
    ("ABCDEFGHIJKLMNOPQRST", "key h ijkl mnop qrst", f"key {MARK}"),
    ("abcdefghijk2mnopqrst", "key ABCD EFGH IJK2 M", f"key {MARK}"),
    ("abcdefghijklmnopqrst", "key ABCD EFGH IJKL M", "key ABCD EFGH IJKL M"),
    (PHRASE, "Purple monkeys wash dishes e, b", f"{MARK}, b"),
    (TOKEN, f"a {TOKEN[:14]}{TOKEN[:14]} b", f"a {MARK}{MARK} b"),
    ("abcdefghi1jk2mnop", "ABCDEFGHI1JK x", "ABCDEFGHI1JK x"),
    (f"{TOKEN[:14]}abcd{TOKEN[14:]}Zk3", f"{TOKEN[:14]} log {TOKEN[-4:]} Zk3 Zk", f"{MARK} log {MARK} Zk"),
    (f"{TOKEN}( )", f"{TOKEN.lower()}(\n) x", f"{MARK} x"),
    (PHRASE, "a purple monkeys wash b", f"a {MARK} b"),
    (PASSWORD, "a correct horse&amp; z", f"a {MARK} z"),
    (PASSWORD, "a correct horse&am … z", f"a {MARK} … z"),
    ("a-b-c-d-e-f-g-h-i-j", "x a-b-c-d-e-f-, y", f"x {MARK}, y"),
    ("!!!!!!!!!!!!abcd", "x !!!!!!!!!!!! y", f"x {MARK} y"),
    # Wrapped in a log, with a prefix on each line.
    (TOKEN, f"{TOKEN[:14]}\nlog {TOKEN[14:17]}\nlog {TOKEN[17:]} x", f"{MARK}\nlog {MARK}\nlog {MARK} x"),
    (TOKEN, f"{TOKEN[:14]} log {TOKEN[14:16]} {TOKEN[16:19]} x", f"{MARK} log {MARK} x"),
    (TOKEN, f"{TOKEN[:14]} log {TOKEN[16:20]} x {TOKEN[-2:]} Js", f"{MARK} log {MARK} x {MARK} Js"),
    (TOKEN, f"{TOKEN[:14]} log {TOKEN[16:19]} {TOKEN[2:8]}", f"{MARK} log {TOKEN[16:19]} {TOKEN[2:8]}"),
    (f"{TOKEN}!", f"{TOKEN[:14]} log {TOKEN[-5:]}! x", f"{MARK} log {MARK} x"),
    (TOKEN, f"{TOKEN[:14]}{GAP}{TOKEN[14:18]}{GAP}{TOKEN[18:22]}", GAP.join([MARK] * 3)),
    (TOKEN, f"{TOKEN[:14]}{GAP} {TOKEN[14:18]}", f"{MARK}{GAP} {TOKEN[14:18]}"),
    # Short ends beside a cut.
    (SEED, "x jbsw y3d ... y3t qojq y", f"x {MARK} ... {MARK} y"),
    (SEED, "x jbsw y3 ... 3t qojq y", "x jbsw y3 ... 3t qojq y"),
    (f"{TOKEN[:9]}é{TOKEN[9:]}", f"x {TOKEN[:9].lower()}\\u00e ...", f"x {MARK} ..."),
    (PASSWORD, "x correct hor… y", f"x {MARK}… y"),
    (PASSWORD, "x correct h ... e&amp;battery y", f"x {MARK} ... {MARK} y"),
    (TOKEN, f"{TOKEN[:6]}...{TOKEN[-6:]}", f"{MARK}...{MARK}"),
    (TOKEN, f"{TOKEN[:7]}\n[... 9 omitted ...]\n{TOKEN[-7:]}", f"{MARK}\n[... 9 omitted ...]\n{MARK}"),
    (PASSWORD, "x [redacted: credential]&amp;battery y", f"x {MARK} y"),
    (PASSWORD, "x correct (not shown) y", f"x {MARK} y"),
    ("hunter22&x", "x [redacted]&x y", f"x {MARK} y"),
    ("x&hunter22", "y x&[redacted] y", f"y {MARK} y"),
    ("abcdefghi", "abcdefgh[redacted] [redacted]bcdefghi", f"{MARK} {MARK}"),
]


@pytest.mark.parametrize(("secret", "text", "expected"), PIECES)
def test_the_pieces_of_a_truncated_or_wrapped_secret_are_replaced(
    secret: str, text: str, expected: str
) -> None:
    assert redact(secret, text) == expected


@pytest.mark.parametrize(
    ("secrets", "text", "expected"),
    [
        (["alpha-1-shared", "shared-2-omega"], "x alpha-1-shared-2-omega y", "x [redacted: 0] y"),
        (["inner-part", "outer-inner-part-1"], "x outer-inner-part-1 y", "x [redacted: 1] y"),
        (["first-one", "first-one-longer"], "x first-one-longer y", "x [redacted: 1] y"),
        (["first-one", "other-two"], "first-oneother-two", "[redacted: 0][redacted: 1]"),
        (["abcabcabc"], "x abcabcabcabc y", "x [redacted: 0] y"),
        (["a" * 16], "x " + "A" * 17, "x [redacted: 0]"),
        (["11111111"], "x %311111111%31 y", "x [redacted: 0] y"),
        (["horse", PASSWORD], "x correct horse&amp;battery y", "x [redacted: 1] y"),
        (["pin1", "first-one"], "first-onepin1 y", "[redacted: 1][redacted: 0] y"),
        (["a&b"], "x%20a&amp;b%20 xa&b a&bx %41a&b", "x%20[redacted: 0]%20 xa&b a&bx %41a&b"),
        (["pin1", "first-one"], "abcdefg first-one xpin1", "abcdefg [redacted: 1] xpin1"),
        (["shop"], "shop db.shop-1.svc x.y shop", "[redacted: 0] [redacted] x.y [redacted: 0]"),
        ([PASSWORD], "password: correct horse&amp;battery", "password: [redacted: 0]"),
        ([PASSWORD], "/?token=correct+horse&battery", "/?token=[redacted: 0]"),
    ],
)
def test_overlapping_and_short_secrets_leave_no_remainder(
    secrets: list[str], text: str, expected: str
) -> None:
    assert Redactor((str(number), value) for number, value in enumerate(secrets)).text(text) == expected


@pytest.mark.parametrize(
    ("recorded", "expected"),
    [
        (f"password: {PASSWORD}", f"password: {MARK}"),
        ("/?token=correct%20horse&battery", f"/?token={MARK}"),
        ("sent CORRECT HORSE&AMP;BATTERY", f"sent {MARK}"),
        ("sent correct horse&b", f"sent {MARK}"),
    ],
)
def test_a_recorded_text_is_redacted_again_when_its_secret_becomes_known(
    recorded: str, expected: str
) -> None:
    redactor = Redactor([("other", TOKEN)])
    stored, since = redactor.text(recorded).encode(), redactor.generation
    assert not redactor.needs_rescan(stored, since)
    redactor.know("s", PASSWORD)
    assert redactor.needs_rescan(b"\xff" + stored, since)
    assert redactor.text(stored.decode()) == redactor.text(recorded) == expected
    since = redactor.generation
    redactor.know("later", "unrelated-value")
    assert not redactor.needs_rescan(stored, since)


def test_a_short_fragment_of_a_newly_registered_secret_causes_a_rescan() -> None:
    redactor = Redactor([("other", TOKEN)])
    redactor.know("s", "x&hunter22")
    assert redactor.needs_rescan(b"x&[redacted]", 1)


def test_many_secrets_are_found_through_the_index() -> None:
    redactor = Redactor((f"s{number}", f"{TOKEN[number:]}-{number}".rjust(20, "_")) for number in (0, 20))
    for number in range(20):
        redactor.know("filler", f"filler-{number:02}")
    since = redactor.generation
    redactor.know("s", PASSWORD)
    text = f"{PASSWORD.upper()}, FILLER-07"
    assert redactor.text(text) == f"{MARK}, [redacted: filler]"
    assert redactor.leaks(text.encode()) == ("filler", "s")
    assert redactor.leaks(text.encode(), since) == ("s",)
    assert redactor.leaks(text.encode(), 1) == ("filler", "s")


@pytest.mark.parametrize("offset", range(4))
def test_fragments_are_found_in_a_long_text_among_many_secrets(offset: int) -> None:
    fillers = [("filler", f"filler-{number:02}") for number in range(20)]
    redactor = Redactor([*fillers, ("s", "a-b-c-d-e-f-g-h-i"), ("s", "kl-m-n-o-p-q-r-s-t")])
    start = "z" * (4000 + offset)
    assert redactor.text(f"{start} a-b-c-d-e-f-, kl-m-n-o-p-q, z") == f"{start} {MARK}, {MARK}, z"


def test_a_credential_name_that_reveals_its_secret_is_omitted_from_the_marker() -> None:
    redactor = Redactor([("keycloak_admin_password", "KeycloakAdminPassword"), ("pin", "pin")])
    assert redactor.text("KeycloakAdminPassword pin") == "[redacted: a credential] [redacted: pin]"
    assert Redactor([("changeme", "changeme")]).text("changeme") == "[redacted: a credential]"


@pytest.mark.parametrize(
    ("secret", "is_seed"),
    [
        (SEED, True),
        (URI, True),
        (generated.group(SEED[:18]), True),
        (SEED[:15], False),
        (SEED.title(), False),
        ("correct horse battery staple", False),
        ("abcd efgh ijkl mnopq", False),
        ("abc defg hijk lmno pq", False),
    ],
)
def test_only_base32_in_regular_groups_counts_as_a_seed(secret: str, *, is_seed: bool) -> None:
    redactor = Redactor([("first", "MFRGGZDFMZTWQ2LK"), ("s", secret)])
    content = f"{secret} MFRGGZDFMZTWQ2LK".encode()
    assert redactor.leaks(content, seeds_only=True) == (("first", "s") if is_seed else ("first",))


def test_hide_secrets_redacts_inside_words_and_changes_nothing_else() -> None:
    text = f"\x1b xabcx {generated.group(SEED)} password: x"
    assert index.hide_secrets(text, [("a", "abc"), ("s", URI)]) == f"\x1b x[redacted: a]x {MARK} password: x"
    assert index.hide_secrets(text, []) == text


@pytest.mark.parametrize(
    ("limit", "expected"),
    [(2, "ab"), (10, "ab "), (24, f"ab {MARK}"), (26, f"ab {MARK} c"), (30, f"ab {MARK} c ")],
)
def test_excerpt_ends_before_a_secret_that_truncation_would_split(limit: int, expected: str) -> None:
    text = f"ab {PASSWORD} c {PASSWORD} d"
    with excerpts.use_replacer(lambda value: value.replace(PASSWORD, MARK)):
        assert excerpts.redact_and_truncate(text, limit) == expected
    assert excerpts.redact_and_truncate("ab correct horse", limit) == "ab correct horse"[:limit]


def test_a_long_observation_is_redacted_before_it_is_truncated() -> None:
    with excerpts.use_replacer(Redactor([("s", PASSWORD)]).text):
        assert describe(f"ab {PASSWORD} and much more", 14) == "'ab  ..."


@pytest.mark.parametrize(
    ("secret", "text"),
    [
        ("smtp.example.org", "https://notes.example.org is down"),
        ("postmaster@example.org", "alice@example.org cannot sign in"),
        ("authentik-postgresql.sso.svc.cluster.local:5432", "Pod sso/authentik-postgresql-0 is not ready"),
    ],
)
def test_a_known_hostname_or_email_address_does_not_hide_other_names(secret: str, text: str) -> None:
    assert redact(secret, f"{text}; {secret}") == f"{text}; {MARK}"


@pytest.mark.parametrize(
    ("secret", "text", "expected"),
    [
        ("postgres://app:Tr0ub4dor%263@db/app", "bad value Tr0ub4dor&amp;3", f"bad value {MARK}"),
        ("redis://:s3cret99@cache:6379", "wrong s3cret99", f"wrong {MARK}"),
        ("postgres://app:postgres@db/app", "Pod db/postgres-0", "Pod db/postgres-0"),
        ("postgres://app:app1@db/app", "Pod db/app1", "Pod db/app1"),
    ],
)
def test_the_password_in_a_known_url_is_a_secret_unless_it_is_a_word(
    secret: str, text: str, expected: str
) -> None:
    assert redact(secret, text) == expected


@pytest.mark.parametrize(
    ("content", "value", "is_secret"),
    [
        ("user=alice\npassword=s3cret99\n", "s3cret99", True),
        ("password = s3cret=99\r\n", "s3cret=99", True),
        ('export DB_PASS="s3c\\$ret99" # old\nA=b', "s3c\\$ret99", True),
        ("db:\n  token: 'it''s mine'\n", "it's mine", True),
        ("aws_secret_access_key=s3cret99", "s3cret99", True),
        ("passphrase=one-two-six-nine", "one-two-six-nine", True),
        ('{"db": {"user": "alice", "clientSecret": "s3\\"cr\\u00e9t9"}}', 's3"crét9', True),
        ('{"user": "alice-1234", "password": "s3cret99"}', "alice-1234", False),
        ("token_name=deploy-1\nbypass=proxy-12", "deploy-1 proxy-12", False),
        ("password=postgres", "postgres", False),
        ("password=app1", "app1", False),
        ("existingSecret: grafana-admin-login", "grafana-admin-login", False),
        ("password=${DB_PW}\ntoken=/run/a/b", "${DB_PW} /run/a/b", False),
    ],
)
def test_the_value_of_a_secret_key_in_a_credential_file_is_a_secret(
    content: str, value: str, *, is_secret: bool
) -> None:
    assert redact(content, f"got {value} here") == f"got {MARK if is_secret else value} here"


@pytest.mark.parametrize(
    ("secret", "name", "fragment"),
    [
        ("clusterspec-3f9a7c1e5b2d", "clusterspec-3f0", "clusterspec-3f9a"),
        ("3f9a7c1e5b2d-clusterspec", "web-clusterspec", "5b2d-clusterspec"),
        ("k8s-prod-cluster-3f9a7c1e5b2d", "k8s-prod-cluster-web", "k8s-prod-cluster-3f9a7"),
        ("administrator3f9a7c1e", "administrator", "administrator3f9a"),
        (
            f"clusterspec-production-cluster-{TOKEN}",
            "clusterspec-production-cluster-1",
            f"clusterspec-production-cluster-{TOKEN[:4]}",
        ),
        ("clusterspec-admin-password", "clusterspec-admin", "clusterspec-admin-pa"),
        ("qwhzkxvbnmtrplsdfg", "qwhzkxvbnmt", "qwhzkxvbnmtr"),
    ],
)
def test_object_names_that_share_a_word_with_a_secret_are_not_redacted(
    secret: str, name: str, fragment: str
) -> None:
    assert redact(secret, f"Pod {name} got {fragment}, {secret}") == f"Pod {name} got {MARK}, {MARK}"
