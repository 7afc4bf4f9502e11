"""Extract the commands of shell scripts with tree-sitter's Bash grammar."""

import re
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

lazy from tree_sitter import Node

from clusterspec.bootstrap.repository.reading import limits, trees
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.hcl import Block, all_blocks
from clusterspec.bootstrap.repository.reading.hcl_values import source_text
from clusterspec.bootstrap.repository.reading.paths import HIDDEN_FOLDER, file_name_of
from clusterspec.bootstrap.repository.values import Expression, FileLocation, UnreadFile

_SHEBANG = re.compile(r"^#!.*\b(?:ba|da|k|z)?sh\b")
_SUFFIXES = (".sh", ".bash")
_TERRAFORM_INTERPOLATION = re.compile(r"\$\{(?=[^{}]*[.(\[])[^{}]*\}")
"""A Terraform interpolation. Unlike a shell variable, it contains a dot, a call or an index."""


@dataclass(frozen=True, slots=True)
class Command:
    """One simple shell command.

    ``words`` are the program and its arguments, without quotes. A variable that has a single literal value is
    expanded, and other variables stay as ``$NAME``. A command substitution appears as ``$(…)``.
    """

    words: tuple[str, ...]
    place: FileLocation

    @property
    def name(self) -> str:
        """The program."""
        return self.words[0] if self.words else ""


@dataclass(frozen=True, slots=True)
class Script:
    """A shell script: a whole file, or the command of a Terraform provisioner."""

    place: FileLocation
    commands: tuple[Command, ...]
    text: str


@dataclass(frozen=True, slots=True)
class Scripts:
    """The parsed scripts, and in ``unread`` the scripts that could not be read or parsed."""

    scripts: tuple[Script, ...] = ()
    unread: tuple[UnreadFile, ...] = ()


def read(files: CheckoutFiles, blocks: tuple[Block, ...]) -> Scripts:
    """Read all scripts: files with a shell suffix or shebang, and Terraform local-exec provisioners."""
    scripts: list[Script] = []
    unread: list[UnreadFile] = []
    for place, text in (*_read_script_files(files, unread), *_read_provisioners(blocks)):
        try:
            root = trees.parse_source("bash", text.encode())
            scripts.append(
                Script(place, tuple(_extract_commands(root, place, _find_constant_variables(root))), text)
            )
        except RecursionError:
            unread.append(UnreadFile(place, "shell", "it is nested too deeply", text))
        except limits.LimitExceeded as error:
            unread.append(UnreadFile(place, "shell", str(error), text))
        else:
            if root.has_error and (reason := _check_bash_syntax(text)):
                unread.append(UnreadFile(place, "shell", f"it is not a valid Bash script: {reason}", text))
    return Scripts(tuple(scripts), tuple(unread))


def _read_script_files(files: CheckoutFiles, unread: list[UnreadFile]) -> Iterator[tuple[FileLocation, str]]:
    for name in files.names:
        stem = file_name_of(name)
        is_script = stem.endswith(_SUFFIXES) or ("." not in stem and _SHEBANG.match(files.begin(name, 256)))
        if is_script and not HIDDEN_FOLDER.search(name):
            try:
                data = files.data(name, limits.MAX_SOURCE_BYTES)
            except (OSError, limits.LimitExceeded) as error:
                unread.append(files.failure(name, "shell", error))
            else:
                yield FileLocation(name), data.decode("utf-8-sig", "replace").replace("\r\n", "\n")


def _read_provisioners(blocks: tuple[Block, ...]) -> Iterator[tuple[FileLocation, str]]:
    for block in all_blocks(blocks):
        command = block.body.get("command")
        if block.kind == "provisioner" and block.labels == ("local-exec",) and isinstance(command, str):
            place = block.at("command")
            # A heredoc starts on the line after the attribute name.
            first = FileLocation(place.file, place.line + 1) if "\n" in command else place
            yield (
                first,
                _TERRAFORM_INTERPOLATION.sub("$TERRAFORM", command)
                if isinstance(command, Expression)
                else command,
            )


def _check_bash_syntax(text: str) -> str:
    """Bash's own error for a script that the grammar rejects; "" if Bash accepts it."""
    try:
        process = subprocess.run(
            ["bash", "-n"],
            input=text.encode(),
            capture_output=True,
            timeout=limits.PARSE_SECONDS,
            check=False,
        )
    except OSError, subprocess.TimeoutExpired:
        return "the parser does not understand it"
    message = process.stderr.decode("utf-8", "replace").partition("\n")[0].removeprefix("bash: ")
    return (message[:200] or "Bash refuses it") if process.returncode else ""


def _find_constant_variables(root: Node) -> Mapping[str, str]:
    """Return the variables that are only ever assigned one literal value."""
    variables: dict[str, str | None] = {}
    for node in _find_nodes(root, "variable_assignment"):
        name, value = node.child_by_field_name("name"), node.child_by_field_name("value")
        if name is None:
            continue
        text = _expand_word(value, {}) if value is not None else ""
        key = source_text(name)
        variables[key] = None if "$" in text or variables.get(key, text) != text else text
    for node in _find_nodes(root, "for_statement"):
        if (name := node.child_by_field_name("variable")) is not None:
            variables[source_text(name)] = None
    for command in _find_nodes(root, "command"):
        words = [source_text(child) for child in command.named_children]
        if words[:1] == ["read"]:
            variables.update(dict.fromkeys(words[1:]))
    return {name: text for name, text in variables.items() if text is not None}


def _extract_commands(root: Node, place: FileLocation, variables: Mapping[str, str]) -> Iterator[Command]:
    for node in _find_nodes(root, "command", "test_command"):
        parts = [
            child
            for child in node.named_children
            if child.type not in ("comment", "file_redirect", "herestring_redirect", "variable_assignment")
        ]
        words = tuple(_expand_word(child, variables) for child in parts)
        if node.type == "test_command":
            words = ("test", *words)
        if not words:
            continue
        command = Command(words, FileLocation(place.file, place.line + node.start_point.row))
        yield command
        if inner := _extract_inline_script(words):
            yield from _extract_commands(trees.parse_source("bash", inner.encode()), command.place, variables)


def _extract_inline_script(words: tuple[str, ...]) -> str:
    """The script that a command passes to a shell (``bash -c``), or ""."""
    for offset, word in enumerate(words[:-2]):
        if word.rpartition("/")[2] in ("bash", "sh") and words[offset + 1] in ("-c", "-ec", "-euc"):
            return words[offset + 2]
    return ""


def _expand_word(node: Node, variables: Mapping[str, str]) -> str:  # noqa: PLR0911 - one case for each kind of word
    """Return a shell word with quotes removed and known variables expanded."""
    match node.type:
        case "raw_string":
            return source_text(node)[1:-1]
        case "ansi_c_string":
            return source_text(node)[2:-1]
        case "simple_expansion" | "expansion":
            names = [
                child
                for child in node.named_children
                if child.type in ("variable_name", "special_variable_name")
            ]
            name = source_text(names[0]) if names else ""
            plain = node.type == "simple_expansion" or source_text(node) == f"${{{name}}}"
            return variables[name] if plain and name in variables else source_text(node)
        case "command_substitution" | "process_substitution" | "arithmetic_expansion":
            return "$(…)"
        case "string":
            return _expand_parts(node, variables, 1)
        case "command_name" | "concatenation":
            return _expand_parts(node, variables, 0)
        case "word":
            return re.sub(r"\\(.)", r"\1", source_text(node))
        case _:
            return source_text(node)


def _expand_parts(node: Node, variables: Mapping[str, str], quote_length: int) -> str:
    source, begin = node.text or b"", node.start_byte
    parts, offset = list[str](), quote_length
    for child in node.named_children:
        if child.type in ("string_content", "comment"):
            continue
        parts.append(source[offset : child.start_byte - begin].decode("utf-8", "replace"))
        parts.append(_expand_word(child, variables))
        offset = child.end_byte - begin
    parts.append(source[offset : len(source) - quote_length].decode("utf-8", "replace"))
    return "".join(parts)


def _find_nodes(node: Node, *kinds: str) -> Iterator[Node]:
    """All nodes of these kinds, in the order of the file."""
    stack = [node]
    while stack:
        current = stack.pop()
        if current.type in kinds:
            yield current
        stack.extend(reversed(current.children))
