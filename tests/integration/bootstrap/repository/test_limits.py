"""Never a crash or a hang: files beyond a limit, and seeded mutations of valid ones."""

import copy
from pathlib import Path
from random import Random

import pytest
import yaml
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from clusterspec.bootstrap.repository import audit as auditing
from clusterspec.bootstrap.repository import listing
from clusterspec.bootstrap.repository.decision import Decision
from clusterspec.bootstrap.repository.reading import limits, programs, yamls
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.reading.substitution import Variables
from clusterspec.bootstrap.repository.waivers import Waivers
from clusterspec.core.jsonobjects import walk_values
from tests.unit.bootstrap.repository.made import checked, config_map, flux, repository, resources, with_flux

OBEYS = Path(__file__).parents[3] / "repository/obeys"
ALL = {"clusterspec-decisions.toml": 'enable = ["all"]'}
SEEDED = settings(derandomize=True, database=None, deadline=None, suppress_health_check=list(HealthCheck))
BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(60))
LOCALS = (
    "locals {\n  a0 = 1\n" + "".join(f"  a{n + 1} = [local.a{n}, local.a{n}]\n" for n in range(30)) + "}\n"
)


@pytest.mark.parametrize(
    ("name", "text", "why"),
    [
        ("a.yaml", BOMB, "aliases are above the limit"),
        ("a.yaml", f"a: &a {'x' * 100_000}\nb: [{'*a, ' * 1000}]", "aliases are above the limit"),
        ("a.yaml", "[" * 100_000, "nested too deeply"),
        ("a.yaml", "a: &a []\n" + "a: &a [*a]\n" * 200, "nested too deeply"),
        ("a.yaml", "a: &a [*a]", "undefined or enclosing anchor"),
        ("a.yaml", "<<: 1", "<< takes a mapping"),
        ("a.yaml", "<<: [[a]]", "<< takes a mapping"),
        ("a.yaml", "a: \0", "not YAML"),
        ("a.tf", LOCALS, "steps"),
        ("a.tf", "locals {\n  a = [local.a, local.a]\n}\n", "steps"),
        ("a.tf", f"locals {{\n  a = {'[' * 3000}{']' * 3000}\n}}\n", "nested too deeply"),
        ("a.tf", "a {\n" * 3000 + "}\n" * 3000, "nested too deeply"),
    ],
    ids=range(12),
)
def test_a_file_beyond_a_limit_is_reported_as_unread(tmp_path, monkeypatch, name, text, why):
    monkeypatch.setattr(limits, "MAX_STEPS", 5000)
    (unread,) = checked(tmp_path, {name: text}).unread
    assert (unread.place.file, why in unread.why) == (name, True), unread


@pytest.mark.parametrize(
    "scalar", ["9" * 5000, "!!int ''", "!!bool maybe", "0b_", "=", "1:2:3", "!!binary '!'"]
)
def test_a_scalar_that_cannot_be_converted_stays_a_string(scalar):
    ((_, body),) = yamls.parse(f"a: {scalar}")
    assert isinstance(body["a"], str)


def test_a_slash_in_a_namespace_breaks_no_rule(tmp_path):
    issuer = "apiVersion: cert-manager.io/v1\nkind: ClusterIssuer\nmetadata: {name: a}\n"
    files = {"k8s/apps.yaml": flux("apps", "./apps", namespace="a/b"), "apps/a.yaml": issuer}
    assert_judged(tmp_path, with_flux(files))


def test_yaml_alias_bomb_is_not_passed_to_kustomize(tmp_path):
    read = repository(tmp_path, {"kustomization.yaml": resources("a.yaml"), "a.yaml": config_map("a") + BOMB})
    assert read.unread[1].why == "it is not rendered, because a.yaml could not be read"


def test_a_hanging_render_times_out(tmp_path, monkeypatch):
    monkeypatch.setattr(limits, "RENDER_SECONDS", 1)
    monkeypatch.setattr(programs, "render_command", lambda _: ("sh", "-c", "exec sleep 600"))
    (unread,) = repository(tmp_path, {"kustomization.yaml": "resources: []"}).unread
    assert "not rendered within" in unread.why


def test_a_hanging_rule_times_out_and_is_unknown_at_its_file(tmp_path, monkeypatch):
    def check(read):
        (one,) = read.objects
        while one:
            pass

    monkeypatch.setattr(limits, "RULE_SECONDS", 0.05)
    read = repository(tmp_path, {"a.yaml": config_map("a")})
    (found,) = listing.list_findings(
        auditing.audit_repository(read, [Decision("made", check)], Waivers(), None)
    )
    assert (found.file, found.level, "TimeoutError" in found.found) == ("a.yaml", "unknown", True)


def texts(*suffixes):
    files = sorted(each for each in OBEYS.rglob("*") if each.suffix in suffixes)
    return {each.relative_to(OBEYS).as_posix(): each.read_text(encoding="utf-8") for each in files}


DOCUMENTS = [
    to_builtin_types(body)
    for text in texts(".yaml").values()
    for _, body in yamls.parse(text)
    if "metadata" in body
]
WRONG = st.sampled_from(
    [None, True, 5, -1.5, "", "a", "${", "../..", [], [1], [[]], [{}], {}, {"a": []}, [None]]
)
PIECES = st.sampled_from(
    [*"\"'`{}[]()$\\\n#=.:*&!\0é", "<<EOT\n", "${", "$(", "local.", "- ", "<<: ", "---\n"]
)


def assert_judged(root, files):
    audit = checked(root, ALL | files)
    assert [each.why for each in audit.judgements.values() if "broke" in each.why] == []
    assert {each.file for each in listing.list_findings(audit)} <= {*files, ".", "k8s"}


@pytest.fixture
def _echo(monkeypatch):
    """Kustomize refuses most mutations, which would then never reach a rule. This passes them on."""

    def run(self, program, arguments):  # noqa: ARG001
        around = Path(arguments[-1])
        listed = yaml.safe_load((around / "kustomization.yaml").read_text())["resources"]
        return programs.RenderOutput("\n---\n".join((around / each).read_text() for each in listed))

    monkeypatch.setattr(programs.ProgramRunner, "run", run)


@pytest.mark.usefixtures("_echo")
@settings(SEEDED, max_examples=25)
@given(st.integers(0, 2**32).map(Random), st.lists(WRONG, min_size=40, max_size=40))
def test_no_field_of_a_wrong_type_breaks_a_rule(tmp_path_factory, random, wrong):
    documents = copy.deepcopy(DOCUMENTS)
    for value in wrong:
        inner = random.choice(
            [
                each
                for _, each in walk_values(random.choice(documents))
                if each and isinstance(each, dict | list)
            ]
        )
        inner[random.choice(list(inner) if isinstance(inner, dict) else range(len(inner)))] = copy.deepcopy(
            value
        )
    files = {"k8s/all.yaml": yaml.dump_all(documents, Dumper=yaml.CSafeDumper)}
    audit = checked(
        tmp_path_factory.mktemp("types"),
        ALL | files | {"gotk-sync.yaml": texts(".yaml")["k8s/flux-system/gotk-sync.yaml"]},
    )
    assert [each.why for each in audit.judgements.values() if "broke" in each.why] == []


@pytest.mark.usefixtures("_echo")
@settings(SEEDED, max_examples=25)
@given(st.integers(0, 2**32).map(Random), st.lists(PIECES, min_size=12, max_size=12))
def test_no_mutation_of_a_text_breaks_a_reader(tmp_path_factory, random, pieces):
    files = texts(".tf", ".sh") | {"wiki.yaml": texts(".yaml")["k8s/wiki/wiki.yaml"]}
    for piece in pieces:
        name = random.choice(sorted(files))
        at = random.randrange(len(files[name]) + 1)
        files[name] = files[name][:at] + piece + files[name][at + random.choice((0, 1, 9)) :]
    assert_judged(tmp_path_factory.mktemp("texts"), files)


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**63), 2**63) | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=4), inner, max_size=3),
    max_leaves=8,
)


@settings(SEEDED, max_examples=60)
@given(JSON)
def test_parsed_yaml_equals_the_result_of_safe_load(value):
    text = yaml.safe_dump({"a": value, "b": value}, sort_keys=False)
    assert [body for _, body in yamls.parse(text)] == [yaml.safe_load(text)]


@settings(SEEDED, max_examples=200)
@given(st.lists(st.sampled_from([*"${}:=-#%/^,\\*[a1", "${a"]), max_size=12).map("".join))
def test_substitution_accepts_any_text_and_unescapes_doubled_dollar_signs(text):
    assert isinstance(Variables({"a": "one"}).substitute(text), str)
    assert Variables({"a": "one"}).substitute(text.replace("$", "$$"), strict=True) == text
