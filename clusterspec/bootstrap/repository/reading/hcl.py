"""Parse Terraform and OpenTofu files into blocks with attributes, using tree-sitter's HCL grammar.

References to variables and locals are replaced by their values where the files determine them.
"""

from collections.abc import Generator, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

lazy from tree_sitter import Node

from clusterspec.bootstrap.repository.reading import limits, trees
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.hcl_values import (
    ModuleScope,
    ScopedExpression,
    evaluate_expression,
    source_text,
)
from clusterspec.bootstrap.repository.reading.paths import HIDDEN_FOLDER, folder_of
from clusterspec.bootstrap.repository.values import FileLocation, Map, UnreadFile, find_line

SUFFIXES = (".tf", ".tofu")


@dataclass(frozen=True, slots=True)
class Block:
    """An HCL block, such as ``resource "type" "name" { … }``.

    Attributes:
        body: The attributes, as strings, numbers, booleans, mappings (``Map``) and lists (``Seq``). Variable
            defaults, module arguments and locals are substituted, and ``jsonencode(x)`` and ``yamlencode(x)``
            evaluate to x. A value that cannot be determined is an ``Expression`` that holds its source text.

    """

    kind: str
    labels: tuple[str, ...]
    file: str
    line: int
    body: Map = field(compare=False, repr=False)
    blocks: tuple[Block, ...] = ()

    def __str__(self) -> str:
        return ".".join((self.kind, *self.labels))

    def at(self, *path: str | int) -> FileLocation:
        """Return the file and line of an attribute, or of the block itself if no path is given."""
        return FileLocation(self.file, find_line(self.body, *path) if path else self.line)

    def inner(self, kind: str) -> tuple[Block, ...]:
        """Return the direct child blocks of this kind."""
        return tuple(child for child in self.blocks if child.kind == kind)


@dataclass(frozen=True, slots=True)
class Terraform:
    """The blocks of all Terraform files, and the files that could not be read."""

    blocks: tuple[Block, ...] = ()
    unread: tuple[UnreadFile, ...] = ()


def read(files: CheckoutFiles) -> Terraform:
    """Read all Terraform and OpenTofu files, including the variable values in ``.tfvars`` files."""
    modules: dict[str, ModuleScope] = {}
    roots: list[tuple[str, ModuleScope, Node]] = []
    unread: list[UnreadFile] = []
    for name in files.with_suffixes(*SUFFIXES, "terraform.tfvars", ".auto.tfvars"):
        if HIDDEN_FOLDER.search(name):
            continue
        try:
            source = files.text(name, limits.MAX_SOURCE_BYTES).encode()
            root = trees.parse_source("hcl", source)
        except (OSError, UnicodeDecodeError, limits.LimitExceeded) as error:
            unread.append(files.failure(name, "hcl", error))
            continue
        if root.has_error:
            reason = "the HCL syntax is invalid at this line"
            unread.append(
                UnreadFile(FileLocation(name, _find_error_line(root)), "hcl", reason, source.decode())
            )
        module = modules.setdefault(folder_of(name), ModuleScope(folder_of(name), modules))
        if name.endswith(".tfvars"):
            module.given.update(
                {key: ScopedExpression(node, module) for key, node in _attributes(_body(root))}
            )
            continue
        roots.append((name, module, root))
        with _within_limits(files, name, modules, unread):
            _record_declarations(module, root)
    blocks: list[Block] = []
    for name, module, root in roots:
        with _within_limits(files, name, modules, unread):
            blocks += _parse_blocks(name, module, _body(root), 0)
    return Terraform(tuple(blocks), tuple(unread))


@contextmanager
def _within_limits(
    files: CheckoutFiles, name: str, folders: dict[str, ModuleScope], unread: list[UnreadFile]
) -> Generator[None]:
    """Reset the evaluation step counters, and record the file as unreadable if the block exceeds a limit."""
    for folder in folders.values():
        folder.steps = 0
    try:
        yield
    except RecursionError:
        unread.append(files.failure(name, "hcl", limits.LimitExceeded("it is nested too deeply")))
    except limits.LimitExceeded as error:
        unread.append(files.failure(name, "hcl", error))


def _find_error_line(node: Node) -> int:
    """The line of the first syntax error."""
    while not (node.is_error or node.is_missing):
        inner = next((child for child in node.children if child.has_error or child.is_missing), None)
        if inner is None:
            break
        node = inner
    return node.start_point.row + 1


def _record_declarations(module: ModuleScope, root: Node) -> None:
    """Record the variables, locals and module calls of a file."""
    for block in _children_of_type(_body(root), "block"):
        kind, labels, body = _split_block(block)
        attributes = dict(_attributes(body))
        if kind == "locals":
            module.local.update({key: ScopedExpression(node, module) for key, node in attributes.items()})
        elif kind == "variable" and labels and "default" in attributes:
            module.default[labels[0]] = ScopedExpression(attributes["default"], module)
        elif kind == "module" and "source" in attributes:
            source = evaluate_expression(attributes["source"], module)
            module.call(
                str(source), {key: ScopedExpression(node, module) for key, node in attributes.items()}
            )


def _parse_blocks(file: str, module: ModuleScope, body: Node | None, depth: int) -> Iterator[Block]:
    if depth > limits.MAX_DEPTH:
        raise limits.LimitExceeded("it is nested too deeply")
    for block in _children_of_type(body, "block"):
        kind, labels, inner = _split_block(block)
        attributes = Map(block.start_point.row + 1)
        for key, node in _attributes(inner):
            attributes[key] = evaluate_expression(node, module)
            attributes.lines[key] = (node.parent or node).start_point.row + 1
        yield Block(
            kind,
            labels,
            file,
            attributes.line,
            attributes,
            tuple(_parse_blocks(file, module, inner, depth + 1)),
        )


def _split_block(block: Node) -> tuple[str, tuple[str, ...], Node | None]:
    """The kind of a block, its labels and its body."""
    words = [
        source_text(child).strip('"')
        for child in block.children
        if child.type in ("identifier", "string_lit")
    ]
    return words[0] if words else "", tuple(words[1:]), _body(block)


def _body(node: Node) -> Node | None:
    return next((child for child in node.children if child.type == "body"), None)


def _attributes(body: Node | None) -> Iterator[tuple[str, Node]]:
    for attribute in _children_of_type(body, "attribute"):
        children = [child for child in attribute.children if child.is_named]
        if len(children) > 1:
            yield source_text(children[0]), children[-1]


def _children_of_type(node: Node | None, kind: str) -> Iterator[Node]:
    return (child for child in (node.children if node is not None else ()) if child.type == kind)


def all_blocks(blocks: tuple[Block, ...]) -> Iterator[Block]:
    """Yield the blocks and all nested blocks."""
    for block in blocks:
        yield block
        yield from all_blocks(block.blocks)
