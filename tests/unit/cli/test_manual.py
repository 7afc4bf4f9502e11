"""The manual has every command, exit status, public name and shared step, and none that is not there."""

import io
import json
import re
import shlex
from contextlib import redirect_stderr, redirect_stdout

import pytest
from pytest_bdd.steps import step_function_context_registry

from clusterspec import testing
from clusterspec.cli import main, parser, parsing
from clusterspec.cli.output import EXIT_STATUS_DESCRIPTIONS
from clusterspec.core import paths
from clusterspec.journeys.shared import any_object, any_website, restores, sentences
from clusterspec.journeys.steps.declaration import LIBRARY
from tests.unit.cli.test_grammar import leaves

PAGES = (
    *("README.md", "CONTRIBUTING.md", "SECURITY.md", "bench/README.md", "deploy/skills/clusterspec/SKILL.md"),
    *(
        str(page.relative_to(paths.ROOT))
        for page in sorted((paths.ROOT / "docs").rglob("*.md"))
        if page.stem != "findings"
    ),
)
TEXTS = {name: (paths.ROOT / name).read_text(encoding="utf-8") for name in PAGES}
BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```", re.DOTALL | re.MULTILINE)
# The program at the start of a word or a path, and its arguments up to the shell's next operator or a comment.
CALL = re.compile(r"""(?:^|[\s(/])(clusterspec|make)(?:\)")? +(?!-)((?:"[^"]*"|[^#|&;>()"\n])+)""")
PARSER = parser()
INCOMPLETE = re.compile(r"are required|expected one argument|^options:", re.MULTILINE)
TARGETS = set(" ".join(re.findall(r"(?m)^([a-z][\w -]*):", (paths.ROOT / "Makefile").read_text())).split())
COMMANDS, OWN = TEXTS["docs/commands.md"], TEXTS["docs/journeys/your-scenarios.md"]


def test_every_command_status_and_shared_option_is_in_the_reference():
    rows = [
        {"clusterspec", *" ".join(re.findall(r"`([^`]+)`", row)).split()}
        for row in COMMANDS.partition("\n## Shared options")[0].splitlines()
        if row.startswith("| ")
    ]
    implied = {"judge", "run"}
    words = [set(leaf.prog.split()[:2]) | (set(leaf.prog.split()) - implied) for leaf in leaves()]
    assert [each for each in words if not any(each <= row for row in rows)] == []
    assert all(
        f"| {status:d} | {meaning} |" in COMMANDS for status, meaning in EXIT_STATUS_DESCRIPTIONS.items()
    )
    assert all(f"| `{option} " in COMMANDS for option in parsing.SHARED_OPTIONS)


def shell_lines(text):
    for language, block in BLOCK.findall(text):
        for line in block.replace("\\\n", " ").splitlines():
            if language == "sh" or (language == "console" and line.startswith("$ ")):
                yield line.partition(" #")[0]


def mentions(text):
    """The commands in backticks, without synopses."""
    for code in re.findall(r"`([^`]+)`", BLOCK.sub("", text)):
        if code.startswith(("clusterspec ", "make ")) and not re.search(r"[\[…]", code):
            yield " ".join(code.split())


def refusal(program, arguments):
    """What the parser or make has against a command; "" if nothing."""
    words = shlex.split(arguments)
    if program == "make":
        return " ".join({word for word in words if re.fullmatch(r"[a-z][\w-]*", word)} - TARGETS)
    said = io.StringIO()
    try:
        with redirect_stdout(said), redirect_stderr(said):
            PARSER.read(words)
    except SystemExit as ended:
        return said.getvalue() if ended.code else ""
    return ""


def wrong_commands(text):
    """A sentence may name a command without the arguments that it requires."""
    wrong = [call for line in shell_lines(text) for call in CALL.findall(line) if refusal(*call)]
    named = (call for line in mentions(text) for call in CALL.findall(line))
    wrong += [call for call in named if (why := refusal(*call)) and not INCOMPLETE.search(why)]
    return [" ".join(call).strip() for call in wrong]


def test_every_command_line_in_the_manual_parses():
    assert [f"{page}: {command}" for page, text in TEXTS.items() for command in wrong_commands(text)] == []


def test_a_path_option_of_pytest_has_an_equals_sign():
    """pytest takes a separate path for the tests' folder, and then finds neither the plugin nor its options."""
    separate = re.compile(
        r"\bpytest\b[^`\n]* --(?:repository|inventory|suite|waivers|kubeconfig|run-dir) [^-]"
    )
    assert separate.search("pytest -m bootstrap --repository ~/cluster")
    assert [f"{page}: {line}" for page, text in TEXTS.items() for line in separate.findall(text)] == []


def test_invalid_command_is_detected_in_inline_code_and_code_blocks():
    page = (
        "Run `clusterspec examine`, `make tset`, `make test` or `clusterspec without`.\n"
        "```sh\ngit push && clusterspec verify --revison HEAD  # make sure\n.venv/bin/clusterspec lab upp\n```\n"
        '```console\n$ sudo "$(command -v clusterspec)" nightly install --evry 5m\nclusterspec says so\n```\n'
    )
    assert wrong_commands(page) == [
        "clusterspec verify --revison HEAD",
        "clusterspec lab upp",
        "clusterspec nightly install --evry 5m",
        "clusterspec examine",
        "make tset",
    ]


def test_the_public_api_is_documented_and_its_fixtures_exist(request):
    assert [
        name for name in (*testing.__all__, *testing.FIXTURES) if not re.search(rf"\b{name}\b", OWN)
    ] == []
    assert all(request._fixturemanager.getfixturedefs(name, request.node) for name in testing.FIXTURES)


def test_every_shared_step_has_an_example_that_matches_only_that_step(capsys):
    assert main(["explain", "--steps", "--output=json"]) == 0
    examples = [each.split(" ", 1) for each in json.loads(capsys.readouterr().out)["examples"]]
    known = [
        each
        for each in step_function_context_registry.values()
        if each.step_func.__module__.startswith("clusterspec.")
    ]
    shared = {module.__name__ for module in (any_object, any_website, restores, sentences)}
    shared |= {function.__module__ for function in LIBRARY.values()}
    matched = set()
    for keyword, text in examples:
        (one,) = {
            each.step_func
            for each in known
            if each.type in {None, keyword.lower()} and each.parser.is_matching(text)
        }
        matched.add(one)
    assert matched == {each.step_func for each in known if each.step_func.__module__ in shared}


def test_step_module_maps_to_the_feature_file_of_the_same_name(tmp_path):
    feature = tmp_path / "steps/features/apps/wiki.feature"
    feature.parent.mkdir(parents=True)
    feature.touch()
    assert testing.feature_of(tmp_path / "steps/steps/apps/wiki.py") == str(feature)
    with pytest.raises(FileNotFoundError, match=r"features/shop\.feature does not exist"):
        testing.feature_of(tmp_path / "steps/steps/shop.py")
