"""Records the public names of a release: ``python -m tests.architecture.former.record COMMIT [EARLIER]``.

``COMMIT.names.txt`` has a line for each module, with its constants, functions, classes, methods and fields. A
signature reads ``name(first,second=,*,keyword)``, where "=" marks a default. ``COMMIT.words.txt`` has a line for each
kind of word that a user types: entries of ``python -m``, commands and flags, options, markers, fixtures, make targets.
With EARLIER, a release that is already recorded, the files hold only the additions since that release.

Every recorded name is a permanent promise, so record only releases. The records up to 05f5ecf0 include internal modules
and names outside ``__all__``; `offered_names` leaves these out.
"""

import ast
import io
import re
import subprocess
import sys
import tarfile
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path

from clusterspec.compat import table as former
from tests.architecture.code import ROOT

FOLDER = Path(__file__).parent
_LIST_COMMANDS = """
import argparse
from clusterspec.cli import parser

def walk(parser, path):
    print(path)
    for action in parser._actions:
        for flag in action.option_strings:
            print(f"{path}/{flag}")
        if isinstance(action, argparse._SubParsersAction):
            for name, subparser in action.choices.items():
                walk(subparser, f"{path}/{name}")

walk(parser(), "clusterspec")
"""


def modules(checkout: Path) -> dict[str, ast.Module]:
    """The modules of a checkout, by the name under which a program imports them."""
    packages = [name for name in ("clusterspec", *former.PACKAGES) if (checkout / name).is_dir()]
    prefix = former.PREFIX if "clusterspec" in packages else ""
    trees = {}
    for package in packages:
        for file in sorted((checkout / package).rglob("*.py")):
            parts = file.relative_to(checkout).with_suffix("").parts
            name = ".".join(parts).removesuffix(".__init__")
            if all(part.isidentifier() for part in parts):
                trees[name if package == "clusterspec" else prefix + name] = ast.parse(
                    file.read_text("utf-8")
                )
    return dict(sorted(trees.items()))


def public_names(
    trees: dict[str, ast.Module], module: str, body: list[ast.stmt], owner: str = ""
) -> Iterator[str]:
    """The entries for the body of a module, or of the class `owner`."""
    prefix = f"{owner}." if owner else ""
    for node in body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) and not node.name.startswith("_"):
            yield prefix + node.name + _function_signature(node, is_method=bool(owner))
        elif isinstance(node, ast.ClassDef) and not node.name.startswith("_"):
            yield prefix + node.name + _constructor_signature(_lineage(trees, module, node))
            yield from public_names(trees, module, node.body, prefix + node.name)
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            yield from (prefix + name for name in _assigned_names(node) if not name.startswith("_"))


def offered_names(trees: dict[str, ast.Module]) -> dict[str, list[str]]:
    """The entries of each module that is not internal, without the names that its ``__all__`` leaves out."""
    offered = {}
    for module, tree in trees.items():
        if not any(part.startswith("_") for part in module.split(".")):
            exported = _exported_names(tree)
            offered[module] = [
                entry
                for entry in public_names(trees, module, tree.body)
                if exported is None or re.split(r"[.(]", entry)[0] in exported
            ]
    return offered


def _exported_names(tree: ast.Module) -> list[str] | None:
    for node in tree.body:
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "__all__":
            return _assigned_names(node)
    return None


def _assigned_names(node: ast.Assign | ast.AnnAssign) -> list[str]:
    targets = node.targets if isinstance(node, ast.Assign) else [node.target]
    parts = [part for target in targets for part in ast.walk(target)]
    names = [part.id for part in parts if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)]
    if names == ["__all__"] and node.value:
        return list(ast.literal_eval(node.value))
    # A type variable only serves annotations.
    return [] if node.value and ast.unparse(node.value).startswith(("TypeVar(", "ParamSpec(")) else names


def _decorators(node: ast.FunctionDef | ast.ClassDef) -> list[str]:
    return [ast.unparse(decorator).partition("(")[0].rpartition(".")[2] for decorator in node.decorator_list]


def _function_signature(function: ast.FunctionDef, *, is_method: bool) -> str:
    """Return "" for what no program calls: a property, a fixture or a pytest hook."""
    decorators = set(_decorators(function))
    not_called = {"property", "cached_property", "setter", "overload", "fixture"}
    if decorators & not_called or function.name.startswith("pytest_"):
        return ""
    arguments = function.args
    positional = [argument.arg for argument in (*arguments.posonlyargs, *arguments.args)]
    required = len(positional) - len(arguments.defaults)
    positional = [name if index < required else f"{name}=" for index, name in enumerate(positional)]
    if "classmethod" in decorators or (is_method and function.name == "__init__"):
        positional = positional[1:]
    pairs = zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True)
    return _signature(positional, [argument.arg + ("=" if default else "") for argument, default in pairs])


def _find_class(trees: dict[str, ast.Module], module: str, name: str) -> tuple[str, ast.ClassDef] | None:
    """Return the module and definition of a class that `module` refers to; None for another project's class."""
    first, dot, rest = name.partition(".")
    for node in trees[module].body if module in trees else ():
        if isinstance(node, ast.ClassDef) and node.name == name:
            return module, node
        if isinstance(node, ast.ImportFrom):
            for alias in node.names:
                if (alias.asname or alias.name) == first:
                    source, _, class_name = f"{node.module}.{alias.name}{dot}{rest}".rpartition(".")
                    return _find_class(trees, source, class_name)
    return None


def _lineage(trees: dict[str, ast.Module], module: str, node: ast.ClassDef) -> list[ast.ClassDef]:
    """Return a class and its base classes in this project, nearest first."""
    classes = [node]
    for base in node.bases:
        definition = _find_class(trees, module, ast.unparse(base).partition("[")[0])
        if definition and definition[1] is not node:
            inherited = _lineage(trees, *definition)
            classes = [*(known for known in classes if known not in inherited), *inherited]
    return classes


def _has_fields(node: ast.ClassDef) -> bool:
    return "dataclass" in _decorators(node) or "NamedTuple" in map(ast.unparse, node.bases)


def _constructor_signature(lineage: list[ast.ClassDef]) -> str:
    """Return "" if the constructor comes from another project's class, such as `Exception`."""
    for node in lineage:
        for member in node.body:
            if isinstance(member, ast.FunctionDef) and member.name == "__init__":
                return _function_signature(member, is_method=True)
        if _has_fields(node):
            fields = {}
            for base in filter(_has_fields, reversed(lineage)):
                fields.update(_fields(base))
            return _signature(
                [entry for entry, is_keyword in fields.values() if entry and not is_keyword],
                [entry for entry, is_keyword in fields.values() if entry and is_keyword],
            )
    return ""


def _fields(node: ast.ClassDef) -> Iterator[tuple[str, tuple[str, bool]]]:
    """Yield each field's name, its entry ("" if it is no parameter), and whether it is keyword-only."""
    only_keywords = any("kw_only=True" in ast.unparse(decorator) for decorator in node.decorator_list)
    for member in (member for member in node.body if isinstance(member, ast.AnnAssign)):
        name = ast.unparse(member.target)
        annotation, value = ast.unparse(member.annotation), ast.unparse(member.value) if member.value else ""
        if annotation.endswith("KW_ONLY"):
            only_keywords = True
        elif annotation.startswith("ClassVar") or "init=False" in value:
            yield name, ("", False)
        else:
            has_default = "default" in value if value.startswith("field(") else bool(value)
            yield name, (name + ("=" if has_default else ""), only_keywords or "kw_only=True" in value)


def _signature(positional: list[str], keywords: list[str]) -> str:
    return f"({','.join([*positional, *(['*', *keywords] if keywords else [])])})"


def commands(checkout: Path) -> list[str]:
    """The subcommands and flags of ``clusterspec``, as "clusterspec/report/why/--output"."""
    if not (checkout / "clusterspec/cli").is_dir():
        return []
    command = [sys.executable, "-c", _LIST_COMMANDS]
    return subprocess.run(command, cwd=checkout, capture_output=True, text=True, check=True).stdout.split()


def make_targets(checkout: Path) -> list[str]:
    rules: list[str] = re.findall(r"^([a-z][a-z -]*):", (checkout / "Makefile").read_text(), re.MULTILINE)
    return [target for rule in rules for target in rule.split()]


def _fixtures(trees: dict[str, ast.Module]) -> Iterator[str]:
    """The fixtures that every scenario can use."""
    plugins = ("fixtures.", "runner.", "steps.vocabulary.")
    for module, tree in trees.items():
        if module.removeprefix(former.PREFIX).startswith(plugins):
            for node in tree.body:
                if isinstance(node, ast.FunctionDef) and "fixture" in _decorators(node):
                    named = re.search(r"name='(\w+)'", ast.unparse(node.decorator_list[0]))
                    yield named[1] if named else node.name


def _options(checkout: Path) -> set[str]:
    """The options that the project adds to pytest."""

    def listed(*arguments: str) -> set[str]:
        command = [sys.executable, "-m", "pytest", "--help", *arguments]
        text = subprocess.run(command, cwd=checkout, capture_output=True, text=True, check=True).stdout
        return set(re.findall(r"(?:^  |, )(--[a-z-]+)", text, re.MULTILINE))

    return listed() - listed("--noconftest")


def words(checkout: Path, trees: dict[str, ast.Module]) -> dict[str, list[str]]:
    settings = tomllib.loads((checkout / "pyproject.toml").read_text())["tool"]["pytest"]
    declared = list(settings.get("ini_options", settings).get("markers", []))
    for tree in trees.values():
        for node in tree.body:
            if isinstance(node, ast.Assign) and _assigned_names(node) == ["MARKERS"]:
                declared += ast.literal_eval(node.value)
    return {
        "entries": [name.removesuffix(".__main__") for name in trees if name.endswith(".__main__")],
        "commands": commands(checkout),
        "options": list(_options(checkout)),
        "markers": [re.split(r"[(:]", marker)[0] for marker in declared],
        "targets": make_targets(checkout),
        "fixtures": [name for name in _fixtures(trees) if not name.startswith("_")],
    }


def read(*files: Path) -> dict[str, dict[str, None]]:
    """Return the words after the first one of each line, by that first word."""
    lines: dict[str, dict[str, None]] = {}
    for file in files:
        for key, *values in map(str.split, file.read_text().splitlines()):
            lines.setdefault(key, {}).update(dict.fromkeys(values))
    return lines


def _write(suffix: str, lines: dict[str, list[str]], commit: str, earlier: str) -> None:
    known = read(FOLDER / f"{earlier}.{suffix}") if earlier else {}
    with (FOLDER / f"{commit}.{suffix}").open("w") as file:
        for key, values in lines.items():
            added = [value for value in dict.fromkeys(values) if value not in known.get(key, ())]
            if added or key not in known:
                file.write(" ".join([key, *added]) + "\n")


def main(commit: str, earlier: str = "") -> None:
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=True).stdout
    with tempfile.TemporaryDirectory() as folder, tarfile.open(fileobj=io.BytesIO(archive)) as files:
        files.extractall(folder)
        trees = modules(Path(folder))
        _write("names.txt", offered_names(trees), commit, earlier)
        typed_words = {kind: sorted(values) for kind, values in words(Path(folder), trees).items()}
        _write("words.txt", typed_words, commit, earlier)


if __name__ == "__main__":
    main(*sys.argv[1:])
