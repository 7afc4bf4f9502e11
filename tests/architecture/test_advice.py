"""Every `clusterspec` command and option in a message exists for each command that can print the message."""

import ast
import re
from functools import cache

import pytest

from clusterspec.cli import COMMANDS, parser
from clusterspec.core import paths
from tests.unit.cli.test_grammar import leaves

ROOT_PARSER = parser()
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z-]*[a-z]")
INVOCATION = re.compile(
    r"(?:(?<=`)|(?<=: )|(?<=&& )|^ *)clusterspec ((?:(?! -- |  |\. )[^`;,\n])+)", re.MULTILINE
)
OTHER_PROGRAM = re.compile(
    r"`(?!--)[^`]*`|\b(?:kubectl|helm|flux|git|talosctl|velero|argocd|pytest|etcd|etcdutl) [^;,\n]*"
)
RUNS = ("run", "nightly run", "verify")
PRINTED_BY = {
    "clusterspec/cli/workflows/application_suite.py": ("init",),
    **{f"clusterspec/cli/commands/{module}": (module.replace("_", "-"),) for module in COMMANDS},
    "clusterspec/cli/commands/lab.py": ("",),  # it also narrates the commands that a rehearsal runs
    "clusterspec/cli/results/decisions_output.py": ("decisions",),
    "clusterspec/cli/workflows/mcp_": ("mcp",),
    "clusterspec/cli/results/reference.py": ("check",),
    "clusterspec/cli/workflows/recording.py": ("record",),
    "clusterspec/verify/changes/data_risks.py": ("verify",),
    "clusterspec/nightly/gate.py": ("nightly run",),
    "clusterspec/cli/discovery/scope.py": ("check", "verify", "backups", "snapshot"),
    "clusterspec/runner/collection/lab_subset.py": ("lab",),
    "clusterspec/runner/harmless_choices.py": ("run",),
    # Only pytest has --target=throwaway; `lab run` takes the same options.
    "clusterspec/bootstrap/throwaway/": ("lab",),
    "clusterspec/bootstrap/throwaway/planning/deployment.py": ("init", "run"),
    "clusterspec/bootstrap/throwaway/settings.py": ("run",),
    "clusterspec/runner/throwaway.py": ("lab",),
    "clusterspec/runner/collection/selection.py": RUNS,
    "clusterspec/runner/controller.py": RUNS,
    "clusterspec/runner/fixtures/repository.py": ("run",),
    "clusterspec/lab/": ("lab",),
    "clusterspec/lab/faults/": ("check", *RUNS),
    "clusterspec/cli/workflows/verifying": ("verify",),
    "clusterspec/cli/workflows/commit_statuses.py": ("verify",),
    "clusterspec/lab/variants/backlog/": ("",),  # command lines of other programs
    "clusterspec/lab/layers/": ("rebuild",),
    "clusterspec/target/proxmox.py": ("proxmox",),
    "clusterspec/verify/": ("verify",),
    "clusterspec/cli/discovery/": ("init",),
    "clusterspec/nightly/": ("nightly",),
    "clusterspec/nightly/install/": ("nightly install",),
    "clusterspec/bootstrap/repository/": ("decisions",),
    "clusterspec/bootstrap/rebuild/": ("rebuild",),
}
"""By the longest matching path prefix. All other code is shared by `check` and the commands that run scenarios."""


@cache
def options_of(command):
    matching = [leaf for leaf in leaves(ROOT_PARSER) if f"{leaf.prog} ".startswith(f"clusterspec {command}")]
    return {option for leaf in matching for option in leaf._option_string_actions}


def messages_in(source):
    """Yield the string literals, except docstrings. "…" replaces an f-string's fields."""
    pending = [ast.parse(source)]
    while pending:
        match pending.pop():
            case ast.Expr(value=ast.Constant()):
                pass
            case ast.JoinedStr(values=parts):
                yield "".join(part.value if isinstance(part, ast.Constant) else "…" for part in parts)
                pending += [part for part in parts if not isinstance(part, ast.Constant)]
            case ast.Constant(value=str(text)):
                yield text
            case node:
                pending += ast.iter_child_nodes(node)


def unknown_in_invocation(arguments):
    command, words = ROOT_PARSER, arguments.rstrip(".").split()
    while command.subcommands and words and re.fullmatch(r"[a-z-]+(=.*)?", words[0]):
        if words[0] in command._option_string_actions:
            break
        name = words.pop(0) if words[0] in command.subcommands else command.implied(words)
        if name is None:
            return [words[0]]
        command = command.subcommands[name]
    known = {option for leaf in (command, *leaves(command)) for option in leaf._option_string_actions}
    return [option for option in OPTION.findall(arguments) if option not in known]


def find_wrong_advice(message, commands):
    wrong = []
    for match in INVOCATION.finditer(message):
        # "clusterspec needs …" is a sentence about the program.
        if message[: match.start()].endswith("`") or match[1].partition(" ")[0] in ROOT_PARSER.subcommands:
            wrong += unknown_in_invocation(match[1])
    prose = OTHER_PROGRAM.sub("", INVOCATION.sub("", message))
    # A message that begins with an option is about what the user has just typed.
    if re.search(r"[a-z] [a-z]", prose) and not message.startswith("--"):
        own_options = [option for option in OPTION.findall(prose) if option in options_of("")]
        wrong += [
            option for option in own_options if any(option not in options_of(name) for name in commands)
        ]
    return wrong


def test_advice_names_only_commands_and_options_that_exist():
    wrong = []
    for folder in ("clusterspec", "fixtures", "steps"):
        for file in sorted((paths.ROOT / folder).rglob("*.py")):
            name, source = file.relative_to(paths.ROOT).as_posix(), file.read_text(encoding="utf-8")
            if "--" not in source and not re.search(r"(?<!from )clusterspec ", source):
                continue
            prefix = max(filter(name.startswith, PRINTED_BY), key=len, default="")
            commands = PRINTED_BY.get(prefix, ("check", *RUNS))
            wrong += [
                f"{name}: {words} in {message[:160]!r}"
                for message in messages_in(source)
                if (words := find_wrong_advice(message, commands))
            ]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(
    ("message", "commands", "wrong"),
    [
        ("name it by --ca-file", ("check",), []),
        ("name it by --ca-file", RUNS, ["--ca-file"]),
        ("run `clusterspec check --ca-file ca.pem`", RUNS, []),
        ("run `clusterspec nightly --ca-file ca.pem`", ("check",), ["--ca-file"]),
        ("next: clusterspec report pins", RUNS, ["pins"]),
        ("run `clusterspec examine`", RUNS, ["examine"]),
        ("run `kubectl get pods --namespace a`", RUNS, []),
    ],
)
def test_advice_with_an_unknown_command_or_option_is_detected(message, commands, wrong):
    assert find_wrong_advice(message, commands) == wrong


def test_help_shows_the_options_of_the_default_subcommand():
    for group, default in (("nightly", "run"), ("report", "judge")):
        command = ROOT_PARSER.subcommands[group]
        assert set(OPTION.findall(command.subcommands[default].format_usage())) <= set(
            OPTION.findall(command.format_help())
        )
