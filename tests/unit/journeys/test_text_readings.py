"""A negative comparison fails on every spelling of its text, and passes if the text is absent."""

import html
import json
import unicodedata
from urllib.parse import quote, quote_plus

import pytest
from hypothesis import given, seed, settings
from hypothesis import strategies as st

from clusterspec.journeys.steps.comparisons import Comparison, parse_comparison, search_field
from clusterspec.journeys.steps.field_filters import selects_other_spelling
from clusterspec.journeys.steps.response_text import compare_part
from clusterspec.probes.browser.page_text import ELEMENT_EDGE, has_words, may_have_words
from clusterspec.probes.web import readings
from clusterspec.probes.web.http import Response

WORDS = (
    "Can't",
    "für",
    "Jürgen",
    '"file"',
    "e-mail",
    "R&D",
    "a/b",
    "wait...",
    "ошибка",
    "エラー",
    "🔥hot",
    "5",
)
TYPOGRAPHY = (
    lambda text: text.translate({0x27: 0x2019, 0x22: 0x201C, 0x2D: 0x2011}).replace("...", "\u2026"),
    lambda text: text.replace(" ", "\u00a0"),
    lambda text: text.replace(" ", "\n    "),
    lambda text: text.replace("fi", "\ufb01"),
    lambda text: unicodedata.normalize("NFD", text),
    lambda text: f"{text[0]}\u00ad{text[1:]}",
    lambda text: f"{text[:-1]}\u200b{text[-1]}",
)
ESCAPES = (
    html.escape,
    json.dumps,
    quote,
    quote_plus,
    lambda text: html.escape(text).encode("ascii", "xmlcharrefreplace").decode(),
    lambda text: f'<p>{html.escape(text[:2])}<b class="x">{html.escape(text[2:])}</b></p>',
)


@seed(96)
@settings(max_examples=100, database=None)
@given(
    st.lists(st.sampled_from(WORDS), min_size=1, max_size=3).map(" ".join),
    st.lists(st.sampled_from(TYPOGRAPHY), max_size=3, unique=True),
    st.sampled_from(ESCAPES),
    st.sampled_from((str, *ESCAPES[:3])),
    st.sampled_from(("utf-8", "utf-16", "utf-16-be", "gb18030")),
)
def test_a_negative_step_detects_the_text_in_every_generated_encoding(text, styles, inner, outer, charset):
    displayed = text
    for style in sorted(styles, key=TYPOGRAPHY.index):
        displayed = style(displayed)
    source = f"Note: {outer(inner(displayed))} (end)"
    response = Response(200, {"content-type": f"text/html; charset={charset}"}, source.encode(charset))
    for verb in ("does not contain", "does not match"):
        for operand, is_absent in ((text, False), (f"{text} missing", True)):
            comparison = parse_comparison(f'{verb} "{{text}}"', lambda _, operand=operand: operand)
            assert comparison.holds(source) is is_absent
            assert compare_part(response, "body", "", source, comparison) is is_absent
    assert has_words(f"Note: {displayed} (end)", text)
    assert not may_have_words(f"Note: {displayed} (end)", f"{text} missing")


@pytest.mark.parametrize(
    ("text", "spelling"),
    [
        ("Can't", "Can&#39;t"),
        ("Can't", "Can&rsquo;t"),
        ("Can't", f"Can&#{'0' * 5000}39;t"),
        ("Can't", "Can&amp;amp;amp;#x27;t"),
        ("Can't", "Can\uff07t"),
        ("'n", "\u0149"),
        ("Can\u2019t", "Can't"),
        ("für", r"f\u00fcr"),
        ("für", r"f\u{fc}r"),
        ("für", r"f\U000000fcr"),
        ("für", r"f\xc3\xbcr"),
        ("für", r"f\xfcr"),
        ("für", r"f\303\274r"),
        ("für", "f%C3%BCr"),
        ("für", "f%FCr"),
        ("Can't", "Can''t"),
        ("Can\u2019t", "Can&#39;&#39;t"),
        ('say "hi!" now', 'say ""hi!"" now'),
        ("Jürgen", "J=C3=BCrgen"),
        ("Jürgen & Co", "J=C3=\r\n=BCrgen=20&amp; Co"),
        ("a=b", "a=3Db"),
        ("denied", r"den=\r\nied"),
        ("für", "f%u00fcr"),
        ("für", "f\u00c3\u00bcr"),
        ("5 €", "5 %80"),
        ("a\ufffdb", "a%81b"),
        ("a\ufffdb", r"a\ud800b"),
        ("a b", r"a\nb"),
        ("a\U0010ffff", r"a\U0010ffff"),
        ("a/b", r"a\/b"),
        ("🔥", r"\ud83d\udd25"),
        ("\u26a0\ufe0f", r"\u26a0"),
        ("\u2019", "&rsquo;"),
        ("\u00ad", "&shy;"),
        ("...", "\u2026"),
        ("error", "\uff45rror"),
        ("error", "er\x1b[1;31mror"),
        ("error", "er\x1b[0m\u00adror"),
        ("é", "e\u00ad\u0301"),
        ("access denied", "access+denied"),
        ("C++ error", "C%2B%2B+error"),
        ("access denied", "access\r\n\t denied"),
        ("access denied", "acc<B>ess</B><BR>denied"),
        ("access denied", "<span>access</span><span>denied</span>"),
        ("access denied", "acc<!-- x -->ess<br><script>let a</script>denied"),
        ("access denied", "acc<![CDATA[ess]]> denied"),
        ("access denied", 'access <a title="a>b" href="?q=%22%3E">denied</a>'),
        ("access denied", "acc&lt;b&gt;ess denied"),
        ("a&b c", "a&amp;<b>b</b> c"),
        (r"C:\new & old", r"C:\new &amp; old"),
        ("100%25 & more", "100%25 &amp; more"),
    ],
    ids=lambda value: ascii(value[:30]),
)
def test_a_negative_comparison_fails_if_the_text_appears_in_another_encoding(text, spelling):
    def holds(written, actual):
        return parse_comparison(written, lambda _: text).holds(actual)

    assert not holds('does not contain "{text}"', f"({spelling})")
    assert not holds('does not contain "{text}"', [1, spelling])
    assert not holds('does not contain "{text}"', {spelling: 1})
    assert not holds('is not "{text}"', spelling)
    assert holds('is not "{text}"', f"({spelling})")
    assert holds('does not contain "{text}"', [f"({spelling})"])
    assert holds('does not contain "{text}!"', f"({spelling})")


@pytest.mark.parametrize(
    ("verb", "operand", "actual", "holds"),
    [
        ("does not contain", "access denied", r'<script>show("acc\u003cb>ess<br>denied")</script>', False),
        ("does not contain", "access denied", "<script>'<i>access</i><i>denied</i>'</script>", False),
        ("does not contain", '"hi" there', '1,"""hi"" there"', False),
        ("does not contain", "für", "Content-Transfer-Encoding: quoted-printable\n\nf=FCr", False),
        ("does not contain", "41 x", "id=41%2520x J=C3=BC", False),
        ("does not contain", "idA", "id=41", True),
        ("does not match", '"error": ?"[^"]', '{"error":"","a":{"error": ""}}', True),
        ("does not match", "name='[^']", "name='' id=1", True),
        ("is not", "'", "''", True),
        ("is not", "YWI", "YWI=\n", True),
        ("does not contain", "error", "Error", True),
        ("does not contain", "error", "<td>er</td><td>ror</td>", True),
        ("does not contain", "error", "er<!--", True),
        ("does not contain", "a", r"\U00110000", True),
        ("does not contain", "\u2019", "it's", True),
        ("does not contain", "\u00a0", "a b", True),
        ("does not contain", " ", "a\nb", True),
        ("does not contain", " a", "+a", True),
        ("does not contain", "\u200b", "ab", True),
        ("does not contain", "1", [r"\u0031"], False),
        ("is not", "", "text", True),
        ("is not", "", " ", True),
        ("is not", " failed ", "\u00a0fai\u00adled\n", False),
        ("does not match", "error.fatal", "error  fatal", False),
        ("does not match", "error.*fatal", "error\nfatal", True),
        ("does not match", "(?m)^Can't$", "a\r\nCan\u2019t\r\nb", False),
        ("does not match", "Can\u2019t +go", "Can't\n  go", False),
        ("does not match", "wait\u2026?$", "wait", False),
        ("does not match", "wait\u2026{2}", "wait......", False),
        ("does not match", r"a\sb", "a+b", False),
        ("does not match", "a[ ]b", "a\u00a0b", False),
        ("does not match", "fu\u0308r", "f&uuml;r", False),
        ("does not match", "\u2019", "it's", True),
        ("does not match", "\u2019", "it&rsquo;s", False),
        ("does not match", "(?x) a b", "a b", True),
        ("does not match", "(?<=\u2026|a)b", "a\u00adb", False),
        ("contains", "Can't", "Can\u2019t", False),
        ("is", "a", "&#97;", False),
        ("is", "2", "\u00b2", False),
    ],
)
def test_comparison_considers_decoded_forms_of_the_text(verb, operand, actual, holds):
    assert Comparison(verb, operand, is_quoted=True).holds(actual) is holds


def test_a_placeholder_value_in_a_regular_expression_is_matched_literally():
    assert not parse_comparison('does not match "{text}"', lambda _: "1+1").holds("1+1")


def test_a_long_run_of_combining_marks_is_split_for_normalization():
    marks = "\u0301" * 30
    assert readings.compose(f"q{marks}{marks}") == f"q{marks}\u034f{marks}"
    assert readings.compose("q" + "\uff9e" * 31) == "q" + "\uff9e" * 30 + "\u034f\uff9e"


@pytest.mark.parametrize(
    ("written", "passing", "failing"),
    [
        ("is 1", ["1.0", 1, " 1 ", [1, 1]], [2, "one", [], None, [1, 2]]),
        ('is "1.10"', ["1.10"], [1.1, "1.1"]),
        ("is true", [True, "True"], [False, "yes"]),
        ('is "True"', ["True"], ["true"]),
        ('is "[1,2]"', [[1, 2]], [[2, 1], "x"]),
        ('is "x"', ["x"], [{"x": 1}]),
        ('is ""', [""], ["x"]),
        ("is not 1", [2, [2, 3]], ["1.0", None, [], [1, 2]]),
        ('is not "[1]"', [[2], []], [[1]]),
        ("is empty", ["", [], (), {}], ["a", 0, None]),
        ("is not empty", ["a", 0, [0]], ["", [], {}, None]),
        ("exists", ["", [], 0], [None]),
        ("does not exist", [None], ["", []]),
        ("is at least 2", [2, "3", [2, 3]], [1, "x", [], [1, 2]]),
        ("is less than 2", [1], [2]),
        ('contains "a"', ["cat", ["a", "b"], {"a": 1}], ["b", ["cat"], {"b": "a"}]),
        ('does not contain "a"', ["b", [], ["cat"]], ["cat", ["a", "b"], None]),
        ("does not contain 1", [[2]], [[1.0]]),
        ('matches "^a"', ["ab", ["b", "a"]], ["ba", [], ["b"]]),
        ('does not match "^a"', ["ba", [], ["b"]], ["ab", ["b", "a"], None]),
    ],
)
def test_comparison_holds_only_for_the_matching_values(written, passing, failing):
    comparison = parse_comparison(written, str)
    assert [value for value in (*passing, *failing) if comparison.holds(value)] == passing
    assert not any(map(comparison.holds, failing))
    assert str(comparison) == written
    assert comparison.is_negative is written.startswith(("is not 1", 'is not "', "is empty", "does not"))


@pytest.mark.parametrize(
    ("written", "message"),
    [
        ('is at least "x"', '`is at least` needs a number, not "x"'),
        ('does not contain ""', "`does not contain` needs a text that is not empty"),
        ('does not match "("', '"(" is not a regular expression: '),
        ('matches "("', '"(" is not a regular expression: '),
    ],
)
def test_an_unsuitable_operand_is_refused(written, message):
    with pytest.raises(ValueError, match=r".") as raised:
        parse_comparison(written, str)
    assert str(raised.value).startswith(message)


@pytest.mark.parametrize(
    ("expression", "written", "is_found"),
    [
        ("users[?name=='Jürgen']", "does not exist", True),
        ('users[?name==`"Jürgen"`].name', "is empty", True),
        ("users[?name=='Jürgen']", 'is "[]"', True),
        ("length(users[?name=='Jürgen'])", "is 0", True),
        ("users[?alias=='Ju\u0308rgen']", "does not exist", True),
        ("contains(tags, 'R&D')", "is false", True),
        ("values(labels)[?@=='R&D']", "does not exist", True),
        ("users[?name=='Jürgen'].abs(name)", "does not exist", True),
        ("users[?name=='Jurgen']", "does not exist", False),
        ("users[?name=='\u2019']", "does not exist", False),
        ("users[?name=='Jürgen']", "exists", False),
        ("length(users[?name=='Jürgen'])", "is at least 0", False),
        ("users[?name!='Jürgen']", "does not exist", False),
        ("users[?name==alias]", "does not exist", False),
    ],
)
def test_a_filter_expected_to_select_nothing_also_tries_other_encodings(expression, written, is_found):
    users = [{"name": "Ju\u0308rgen", "alias": "Jürgen"}, {"name": "'"}]
    document = {"users": users, "tags": ["R&amp;amp;D"], "labels": {"team": "R%26D"}}
    actual, comparison = search_field(expression, document), parse_comparison(written, str)
    assert selects_other_spelling(expression, lambda: document, actual, comparison) is is_found


@pytest.mark.parametrize(
    ("page_text", "text", "is_seen", "may_be_seen"),
    [
        ("Fehler\u00admeldung", "fehlermeldung", True, True),
        ("Fehler\u00admeldung", "meldung", False, False),
        ("Can\u2019t \n connect", "Can't  connect", True, True),
        ("Acc|ess| |denied", "Access denied", True, True),
        ("Acc||ess", "Access", True, True),
        ("Access||denied", "Access denied", False, True),
        ("Can&#39;t", "Can't", False, True),
        ("m\u00b2", "m2", False, True),
        ("NullPointerException", "Exception", False, True),
        ("unhealthy", "healthy", False, False),
        ("healthy", "health", False, False),
        ("müde", "de", False, False),
        ("Issues3", "Issues", True, True),
        ("12 items", "2 items", False, False),
        ("item 12", "item 1", False, False),
        ("v1", "1", True, True),
        ("ax(b)x", "(b)", True, True),
        ("系统正常运行", "正常", True, True),
        ("STRASSE", "Straße", True, True),
        ("\u0130PTAL KAPALI", "iptal kapal\u0131", True, True),
        ("text", "\u00ad", False, False),
    ],
)
def test_a_page_is_searched_for_whole_words(page_text, text, is_seen, may_be_seen):
    page_text = page_text.replace("|", ELEMENT_EDGE)
    assert (has_words(page_text, text), may_have_words(page_text, text)) == (is_seen, may_be_seen)


@pytest.mark.parametrize(
    ("verb", "operand", "actual", "holds"),
    [
        ("is not", "", "<none>", True),
        ("is not", "", "", False),
        ("does not match", "^$", "<nil>", True),
        ("does not match", "^$", "", False),
        ("does not match", r"\s", "q83v+Ej/Zw==", True),
        ("does not match", r"\s\Z", "C++", True),
        ("does not match", r"\s", "a b", False),
        ("does not match", r"\w+\s\w+", "a+b", False),
    ],
)
def test_a_check_for_emptiness_or_white_space_accepts_ordinary_values(verb, operand, actual, holds):
    assert Comparison(verb, operand, is_quoted=True).holds(actual) is holds


@pytest.mark.parametrize(
    ("actual", "holds"),
    [
        ("Bob <bob@x.org>", True),
        ("Bob &lt;b@x.org&gt;", True),
        ("<b>Bob</b> <bob@x.org>", True),
        ("Bob <https://x.org/>", True),
        ("Bob <none>", True),
        ("Bob<String>", True),
        ("<name>Bob</name>", False),
        ("Bob<icon/>", False),
        ("Bob<BR>", False),
        ("<b>Bob", False),
        ('<img src="bob@2x.png">Bob', False),
        ("Bob<!-- x -->", False),
    ],
)
def test_an_address_or_a_word_in_angle_brackets_is_not_markup(actual, holds):
    assert Comparison("is not", "Bob", is_quoted=True).holds(actual) is holds
