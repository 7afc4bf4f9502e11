"""Statically parses the ``restic backup`` invocations in a container's command and scripts.

A restore test uses the result to find the backup's repository and snapshots without running the backup script.
"""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath

_ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)=(.*)", re.DOTALL)
_VARIABLE = re.compile(r"\$(?:\{(\w+)(?::?[-?][^{}$]*)?\}|(\w+))")
_READS_A_FILE = re.compile(r"\$\(\s*(?:cat\s+|<\s*)[\"']?(/[\w./-]+)[\"']?\s*\)")
_SUBSTITUTION = re.compile(r"\$\([^()]*\)|`[^`]*`")
_FILE_PLACEHOLDER = re.compile("\x01([^\x01]*)\x01")
"""Matches the placeholder that replaces `$(cat FILE)` during parsing: the file's path between two 0x01 bytes."""
_VARIABLE_OR_FILE = re.compile(r"(\$\{\w+(?::?[-?][^{}$]*)?\}|\$\w+|\x01[^\x01]*\x01)")
UNKNOWN_VALUE = "\x00"
"""Placeholder for a value that is only known at run time."""
_CONNECTION_OPTIONS = {
    *("-r", "--repo", "--repository-file", "-p", "--password-file", "--key-hint", "-o", "--option"),
    *("--cacert", "--tls-client-cert", "--password-command"),
}
_CONNECTION_FLAGS = {"--insecure-tls", "--insecure-no-password"}
_OTHER_OPTIONS_WITH_VALUE = {
    *("-H", "--host", "--hostname", "--tag", "--stdin-filename"),
    *("-e", "--exclude", "--exclude-file", "--iexclude"),
    *("--iexclude-file", "--exclude-if-present", "--exclude-larger-than", "--files-from", "--files-from-raw"),
    *("--files-from-verbatim", "-g", "--group-by", "--parent", "--time", "--read-concurrency", "--cache-dir"),
    *("--compression", "--limit-download", "--limit-upload", "--pack-size", "--retry-lock"),
    *("--http-user-agent", "--stuck-request-timeout"),
}


@dataclass(frozen=True, slots=True)
class ResticCall:
    """A ``restic backup`` invocation. Values may contain environment variable references and `UNKNOWN_VALUE`.

    Attributes:
        variables: The shell variables that the script assigned before this invocation.
        connection: The command-line options for accessing the repository, such as `--repo`.
        paths: The backed-up paths as written in the command, or the file name under which stdin is stored.
        exclusions: The exclusion options, as (option, value) pairs.

    """

    variables: Mapping[str, str] = field(default_factory=dict[str, str], repr=False)
    connection: tuple[str, ...] = field(default=(), repr=False)
    host: str = ""
    tags: tuple[str, ...] = ()
    paths: tuple[str, ...] = ()
    exclusions: tuple[tuple[str, str], ...] = ()


def find_restic_calls(
    command: Sequence[str], scripts: Sequence[str] = (), *, is_restic: bool = False
) -> list[ResticCall]:
    """Return the ``restic backup`` invocations in a container's command, arguments and scripts.

    Set `is_restic` if the image's entrypoint is restic, so that `command` holds only restic's arguments.
    """
    # Kubernetes expands $(NAME) in a command.
    words = [re.sub(r"\$\(([A-Z_][A-Z0-9_]*)\)", r"${\1}", word) for word in command]
    restic_calls = [*_parse_calls([["restic", *words] if is_restic else words])]
    for script in (*(word for word in words if " " in word), *scripts):
        restic_calls += _parse_calls(_split_commands(script))
    return restic_calls


def _split_commands(script: str) -> Iterator[list[str]]:
    """Yield the words of each command, without comments and redirections. Substitutions become placeholders."""
    text = _READS_A_FILE.sub("\x01\\1\x01", script.replace("\\\n", " "))
    while _SUBSTITUTION.search(text):
        text = _SUBSTITUTION.sub(UNKNOWN_VALUE, text)
    for line in text.splitlines():
        lexer = shlex.shlex(
            re.sub(r"\s\d*[<>]+&?\s*[^\s;|&]+", " ", line), posix=True, punctuation_chars=";|&()"
        )
        lexer.whitespace_split, lexer.commenters = True, ""
        words: list[str] = []
        try:
            for word in lexer:
                if word.startswith("#"):
                    break
                if word and not word.strip(";|&()"):
                    yield words
                    words = []
                else:
                    words.append(word)
        except ValueError:  # a quoted string continues on the next line
            continue
        yield words


def _parse_calls(commands: Iterator[list[str]] | Sequence[list[str]]) -> Iterator[ResticCall]:
    """Yield the ``restic backup`` invocations, tracking shell variables from one command to the next."""
    variables: dict[str, str] = {}
    for raw_words in commands:
        words = [expand_variables(word, variables) for word in raw_words]
        is_declaration = words[:1] in (["export"], ["local"], ["readonly"])
        for word in words[1:] if is_declaration else words:
            if not (assignment := _ASSIGNMENT.fullmatch(word)):
                break
            variables[assignment[1]] = assignment[2]
        if words[:1] == ["for"] and words[1:]:
            variables[words[1]] = UNKNOWN_VALUE
        programs = [PurePosixPath(word).name for word in words]
        if "restic" in programs and (call := _parse_call(words[programs.index("restic") + 1 :], variables)):
            yield call


def _parse_call(words: Sequence[str], variables: Mapping[str, str]) -> ResticCall | None:
    options: list[tuple[str, str]] = []
    positional: list[str] = []
    rest = iter(words)
    for word in rest:
        name, equals, value = word.partition("=")
        if word == "--":
            positional += rest
        elif name in _CONNECTION_OPTIONS | _OTHER_OPTIONS_WITH_VALUE:
            options.append((name, value if equals else next(rest, "")))
        elif word.startswith("-"):
            options.append((word, ""))
        else:
            positional.append(word)
    if positional[:1] != ["backup"]:
        return None
    option_values = dict(options)
    connection = [word for name, value in options if name in _CONNECTION_OPTIONS for word in (name, value)]
    connection += [name for name in option_values if name in _CONNECTION_FLAGS]
    hosts = [option_values[name] for name in ("--host", "-H", "--hostname") if name in option_values]
    paths = positional[1:]
    if option_values.keys() & {"--stdin", "--stdin-from-command"}:
        paths = ["/" + option_values.get("--stdin-filename", "stdin").lstrip("/")]
    long_options = [("--exclude" if name == "-e" else name, value) for name, value in options]
    return ResticCall(
        variables=dict(variables),
        connection=tuple(connection),
        host=hosts[0] if hosts else "",
        tags=tuple(tag for name, tags in options if name == "--tag" for tag in tags.split(",")),
        paths=tuple(paths),
        exclusions=tuple((name, value) for name, value in long_options if "exclude" in name),
    )


def expand_variables(word: str, variables: Mapping[str, str]) -> str:
    """Expand the given variables in a shell word, leaving other references unchanged."""
    return _VARIABLE.sub(lambda match: variables.get(match[1] or match[2], match[0]), word)


def to_glob(word: str, variables: Mapping[str, str]) -> str:
    """Return an `fnmatch` pattern for all possible values of a shell word."""
    pattern = _VARIABLE.sub("*", expand_variables(word, variables))
    return _FILE_PLACEHOLDER.sub("*", pattern).replace(UNKNOWN_VALUE, "*")


def quote_for_shell(word: str) -> str:
    """Quote a parsed word so that a shell evaluates only its variable references and file placeholders.

    The word must not contain `UNKNOWN_VALUE`.
    """
    pieces = _VARIABLE_OR_FILE.split(word)  # literal text at even indexes, expansions at odd indexes
    return "".join(
        shlex.quote(piece) if number % 2 == 0 else _quote_expansion(piece)
        for number, piece in enumerate(pieces)
    )


def _quote_expansion(piece: str) -> str:
    if file := _FILE_PLACEHOLDER.fullmatch(piece):
        return f'"$(cat {shlex.quote(file[1])})"'
    return '"' + re.sub(r'["`\\]', "", piece) + '"'
