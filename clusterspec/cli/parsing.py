"""Argument parsing for all subcommands: shared options, and errors with "did you mean" suggestions."""

from __future__ import annotations

import argparse
import difflib
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

from clusterspec.cli.output import CommandHandler, CommandResult, Status, format_json
from clusterspec.core import durations, paths
from clusterspec.core.suites import INVENTORY, list_selectors
lazy from clusterspec.cli.completion import list_contexts
lazy from clusterspec.probes.cluster import request_timeout

if TYPE_CHECKING:
    type Commands = argparse._SubParsersAction["Parser"]  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
else:
    Commands = Any

EXAMPLE_SNAPSHOT_NAME = "example"
"""The name of the bundled snapshot. A file of this name in the working directory takes precedence."""
_MAX_SECONDS = 2**31
"""The maximum duration. Larger values overflow clocks and timers."""


def parse_path(text: str) -> Path:
    """Parse a path argument and expand ``~``, which the shell does not do in ``--option=~/file``."""
    if not text:
        raise argparse.ArgumentTypeError("the path is empty")
    try:
        return Path(text).expanduser()
    except RuntimeError:
        raise argparse.ArgumentTypeError(f"there is no home folder for {text.partition('/')[0]}") from None


def resolve_snapshot(file: Path) -> Path:
    """Resolve the value of ``--snapshot`` to a file."""
    return paths.EXAMPLE_SNAPSHOT if str(file) == EXAMPLE_SNAPSHOT_NAME and not file.exists() else file


def parse_seconds(text: str) -> float:
    """Parse a duration argument into seconds."""
    duration = durations.parse(text)
    if duration is None or duration > _MAX_SECONDS:
        raise argparse.ArgumentTypeError(f"{text!r} is not a time span like 90s, 20m or 1h30m")
    return duration


def _validate_request_timeout(text: str) -> str:
    try:
        request_timeout.parse_timeout(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None
    return text


SHARED_OPTIONS: Mapping[str, Mapping[str, Any]] = {
    "--inventory": {
        "type": parse_path,
        "metavar": "FILE",
        "help": f"the file that describes the cluster (default: {INVENTORY})",
    },
    "--kubeconfig": {
        "type": parse_path,
        "metavar": "FILE",
        "help": "the kubeconfig file (default: $KUBECONFIG, ~/.kube/config)",
    },
    "--context": {"metavar": "NAME", "help": "the kubeconfig context (default: the current context)"},
    "--request-timeout": {
        "type": _validate_request_timeout,
        "metavar": "TIME",
        "help": "the time limit of one Kubernetes API request, such as 2m; 0 for no limit",
    },
    "--run-dir": {
        "type": parse_path,
        "metavar": "FOLDER",
        "help": "the folder of saved runs (default: reports/out)",
    },
    "--confirm-target": {"metavar": "NAME", "help": "the cluster name, to confirm that it may be disrupted"},
    "--output": {"choices": ("text", "json"), "default": "text", "help": "json: print one JSON object"},
}
"""The options that mean the same in every command. All but ``--output`` are None if they are not given."""
_SHORT_OPTIONS = {"--output": "-o"}
"""Short options, matching kubectl's."""


class Parser(argparse.ArgumentParser):
    """A parser whose errors are one line with a suggestion, and end with ``Status.USAGE``.

    Attributes:
        subcommands: the subparsers, by name and alias.
        implied: returns the default subcommand for arguments that do not name one.
        default_command: the subcommand whose options ``--help`` also shows.
        passes: whether arguments after ``--`` are kept, as ``passed``, for another program.
        passed_for: the hint about ``--`` that is added to an unknown-option error.

    """

    def __init__(self, **settings: Any) -> None:
        # An abbreviation that works today could become ambiguous when an option is added.
        settings.setdefault("allow_abbrev", False)
        settings.setdefault("formatter_class", argparse.RawDescriptionHelpFormatter)
        super().__init__(**settings)
        self.subcommands: Mapping[str, Parser] = {}
        self.implied: Callable[[Sequence[str]], str | None] = lambda _: None
        self.default_command: Parser | None = None
        self.passes = False
        self.passed_for = "put pytest options after --"
        self._as_json = False

    def format_help(self, formatter: argparse.HelpFormatter | None = None) -> str:
        """Return the help, followed by the default subcommand's help."""
        own_help = super().format_help(formatter)
        return f"{own_help}\n{self.default_command.format_help()}" if self.default_command else own_help

    def read(self, arguments: Sequence[str]) -> argparse.Namespace:
        """Parse a command line, in which shared options may also come before the subcommand. Raises SystemExit."""
        words = list(arguments)
        joined = {f"{option}={value}" for option, value in pairwise(words)}
        self._as_json = not {"--output=json", "-o=json", "-ojson", "--short"}.isdisjoint({*words, *joined})
        if not self.subcommands:
            return self._parse_options(words)
        leading_options: list[str] = []
        while words and (option := words[0].partition("=")[0]) in {*SHARED_OPTIONS, *_SHORT_OPTIONS.values()}:
            length = 2 if option == words[0] else 1
            leading_options, words = [*leading_options, *words[:length]], words[length:]
        if words and words[0] in self.subcommands:
            subparser, words = self.subcommands[words[0]], words[1:]
        elif implied := self.implied(words):
            subparser = self.subcommands[implied]
        else:
            self._reject_command(words)
        return subparser.read([*leading_options, *words])

    def _reject_command(self, words: Sequence[str]) -> NoReturn:
        if not words:
            self.print_help(sys.stderr)
            self.exit(Status.USAGE)
        if words[0].startswith("-"):
            if words[0].partition("=")[0] in self._option_string_actions:
                self.parse_args(words)  # prints the help, or the like, and exits
            self._reject_argument(words[0])
        self.error(f"there is no command {words[0]}{suggest_similar(words[0], self.subcommands)}")

    def _parse_options(self, words: list[str]) -> argparse.Namespace:
        separator = words.index("--") if self.passes and "--" in words else len(words)
        takes_all = any(action.nargs == argparse.REMAINDER for action in self._actions)
        parse = self.parse_known_args if takes_all else self.parse_known_intermixed_args
        args, rest = parse(words[:separator])
        if rest:
            self._reject_argument(rest[0])
        args.passed = words[separator + 1 :]
        return args

    def _reject_argument(self, word: str) -> NoReturn:
        hint = f"; {self.passed_for}" if self.passes else ""
        if not word.startswith("-"):
            self.error(f"{word} is one argument too many{hint}")
        name = word.partition("=")[0]
        visible_options = [
            text for text, action in self._option_string_actions.items() if action.help != argparse.SUPPRESS
        ]
        self.error(f"there is no option {name}{suggest_similar(name, visible_options) or hint}")

    def _check_value(self, action: argparse.Action, value: Any) -> None:
        """Override argparse's validation of `choices` to suggest similar values."""
        if action.choices is not None and value not in action.choices:
            allowed = [str(choice) for choice in action.choices]
            raise argparse.ArgumentError(
                action, f"{value} is not one of {', '.join(allowed)}{suggest_similar(str(value), allowed)}"
            )

    def error(self, message: str) -> NoReturn:
        """Print the error without the usage, which would hide it."""
        if self._as_json:
            print(format_json(CommandResult(data={"error": message}, status=Status.USAGE)))
        self.exit(Status.USAGE, f"error: {message}\n  see: {self.prog} --help\n")


def suggest_similar(word: str, known: Iterable[str]) -> str:
    """Return a "; did you mean …?" suffix for an unknown word, or "" if nothing is similar."""
    words = list(known)
    matches = difflib.get_close_matches(word, words, n=3, cutoff=0.7)
    matches = (
        matches or [candidate for candidate in words if word.strip("-") and word.strip("-") in candidate][:3]
    )
    return f"; did you mean {' or '.join(matches)}?" if matches else ""


def add_subcommands(parser: Parser) -> Commands:
    """Add subcommand support to a parser."""
    subparsers = parser.add_subparsers(
        title="commands", metavar="COMMAND", parser_class=Parser, prog=parser.prog
    )
    parser.subcommands = subparsers.choices
    return subparsers


def list_in_groups(parser: Parser, below: Commands, groups: Mapping[str, Sequence[str]]) -> None:
    """Group the subcommands in ``--help``, above the options.

    `below` holds the subcommands of `parser`. `groups` maps each group title to the module names of its subcommands.
    """
    # argparse has one list of subcommands, and no public way to divide it.
    rows = {row.dest.replace("-", "_"): row for row in below._get_subactions()}  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
    sections = parser._action_groups  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
    options = [section for section in sections if below not in section._group_actions]  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
    sections.clear()
    for title, modules in groups.items():
        group_actions = parser.add_argument_group(f"commands {title}")._group_actions  # pyright: ignore[reportPrivateUsage]  # noqa: SLF001
        group_actions += (rows[name] for module in modules if (name := module.lstrip("_")) in rows)
    sections += options


def add_command_group(below: Commands, name: str, about: str) -> tuple[Parser, Commands]:
    """Add a command that has subcommands of its own, and return its parser and its subcommand collection.

    `below` is the parent's collection of subcommands, and `about` is the one-line summary for ``--help``.
    """
    parser = below.add_parser(name, help=about, description=_format_sentence(about))
    return parser, add_subcommands(parser)


def add_command(
    below: Commands,
    name: str,
    about: str,
    handler: CommandHandler,
    *shared: str,
    more: str = "",
    aliases: Sequence[str] = (),
) -> Parser:
    """Register a command in the parent's collection `below`, and return its parser.

    `about` is a one-line summary in lower case, without a full stop, and `more` is the rest of the ``--help`` text.
    `shared` lists the ``SHARED_OPTIONS`` that the command accepts in addition to ``--output``; ``--kubeconfig`` implies
    ``--request-timeout``.
    """
    description = "\n\n".join(filter(None, (_format_sentence(about), more)))
    parser = below.add_parser(name, help=about, description=description, aliases=aliases)
    parser.set_defaults(handler=handler)
    for option in (*shared, "--output"):
        add_shared_option(parser, option)
        if option == "--kubeconfig":
            add_shared_option(parser, "--request-timeout")
    return parser


def add_shared_option(parser: argparse.ArgumentParser, option: str, **changed: Any) -> None:
    """Add an option from ``SHARED_OPTIONS``, optionally overriding its help or default."""
    letter = [_SHORT_OPTIONS[option]] if option in _SHORT_OPTIONS else []
    argument = parser.add_argument(*letter, option, **{**SHARED_OPTIONS[option], **changed})
    if option == "--context":
        argument.completer = _complete_contexts  # pyright: ignore[reportAttributeAccessIssue]


def add_checkout(parser: argparse.ArgumentParser) -> None:
    """Add ``--repository`` to a command that verifies commits."""
    parser.add_argument(
        "--repository",
        type=parse_path,
        metavar="FOLDER",
        help="the Git checkout used to resolve commits (default: .)",
    )


def _complete_contexts(parsed_args: argparse.Namespace, **_: object) -> list[str]:
    """Return the contexts of the kubeconfig for completion; none if it cannot be read."""
    return list_contexts(getattr(parsed_args, "kubeconfig", None))


def enable_scenario_completion(argument: argparse.Action) -> None:
    """Enable shell completion of scenario ids and categories for an argument."""

    def complete_scenarios(**_: object) -> list[str]:
        return list_selectors()

    argument.completer = complete_scenarios  # pyright: ignore[reportAttributeAccessIssue]


def find_inventory_file(args: argparse.Namespace) -> Path | None:
    """Return the ``--inventory`` file, or else the inventory in the working directory, or else None."""
    return args.inventory or (Path(INVENTORY) if Path(INVENTORY).is_file() else None)


def _format_sentence(about: str) -> str:
    return f"{about[0].upper()}{about[1:]}."
