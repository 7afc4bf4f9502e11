"""Which top-level definition of the project uses which, read from the source.

A graph of modules, such as grimp's, is too coarse: the fixtures, the lab and the faults import nearly every probe.
"""

import ast
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

BODY = ""
"""The name of a module's statements that define nothing. Each of its definitions uses them."""
_LINKED = ("fixtures", "provisioning", "reports", "steps")
"""Folders at the top that are imported as parts of the package."""
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_FORMER = "\n# Former names.\n"
"""What follows is only for the programs of users."""


class Place(NamedTuple):
    """A definition. path: of its file, from the root of the checkout."""

    path: str
    name: str


@dataclass
class Definition:
    """The statements that define a name. imported: the full name of what it only imports."""

    statements: list[ast.stmt] = field(default_factory=list)
    imported: str = ""

    @cached_property
    def nodes(self) -> list[ast.AST]:
        """Those of `ast.walk`, which is slower, without Load and Store."""
        found: list[ast.AST] = [*self.statements]
        for node in found:
            for name, value in vars(node).items():
                if type(value) is list:
                    found.extend(each for each in value if isinstance(each, ast.AST))
                elif isinstance(value, ast.AST) and name != "ctx":
                    found.append(value)
        return found

    @cached_property
    def strings(self) -> set[str]:
        constants = (node.value for node in self.nodes if isinstance(node, ast.Constant))
        return {each for each in constants if isinstance(each, str)}

    @property
    def is_function(self) -> bool:
        return any(isinstance(each, _FUNCTIONS) for each in self.statements)

    @property
    def decorators(self) -> list[ast.expr]:
        """Those of a function."""
        return [
            one for each in self.statements if isinstance(each, _FUNCTIONS) for one in each.decorator_list
        ]

    @property
    def fixture(self) -> ast.expr | None:
        """The decorator that makes it a fixture."""
        return next((each for each in self.decorators if called(each) == "fixture"), None)

    @property
    def code(self) -> tuple[str, ...]:
        """What it does: without comments, layout and the docstrings of functions and classes."""
        for node in self.nodes:
            if isinstance(node, (*_FUNCTIONS, ast.ClassDef)):
                node.body = [each for each in node.body if not _is_docstring(each)]
        return (self.imported, *map(ast.dump, self.statements))


def called(decorator: ast.expr) -> str:
    """Return the last name of a decorator: "fixture" for `pytest.fixture(autouse=True)`."""
    named = decorator.func if isinstance(decorator, ast.Call) else decorator
    return getattr(named, "attr", None) or getattr(named, "id", "")


def module_of(path: str) -> str:
    """Return the name by which a file is imported."""
    name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    return f"clusterspec.{name}" if path.startswith(tuple(f"{each}/" for each in _LINKED)) else name


def definitions(path: str, text: str) -> dict[str, Definition]:
    """Return those of a module by their names. Raises SyntaxError."""
    found = defaultdict[str, Definition](Definition, {BODY: Definition()})
    for statement in ast.parse(text.partition(_FORMER)[0].encode(errors="replace"), path).body:
        if isinstance(statement, (ast.Import, ast.ImportFrom, ast.If, ast.Try)):
            for name, imported in _imports(path, ast.walk(statement)).items():
                found[name].imported = imported
        if not isinstance(statement, (ast.Import, ast.ImportFrom)) and not _is_docstring(statement):
            for name in _defined(statement) or [BODY]:
                found[name].statements.append(statement)
    return dict(found)


def _defined(statement: ast.stmt) -> list[str]:
    if isinstance(statement, (*_FUNCTIONS, ast.ClassDef)):
        return [statement.name]
    if not isinstance(statement, (ast.Assign, ast.AnnAssign)):
        return []
    targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
    names = (node for target in targets for node in ast.walk(target) if isinstance(node, ast.Name))
    return [each.id for each in names if isinstance(each.ctx, ast.Store)]


def _is_docstring(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def _imports(path: str, nodes: Iterable[ast.AST]) -> dict[str, str]:
    """Return the full names of what is imported, by the names that are bound."""
    found: dict[str, str] = {}
    for node in nodes:
        if isinstance(node, ast.Import):
            for each in node.names:
                top = each.name.partition(".")[0]
                found[each.asname or top] = each.name if each.asname else top
        elif isinstance(node, ast.ImportFrom):
            package = module_of(path.replace("__init__", "_")).split(".")[: -node.level] if node.level else []
            source = ".".join(filter(None, (*package, node.module)))
            found |= {each.asname or each.name: f"{source}.{each.name}" for each in node.names}
    return found


class Uses:
    """The definitions of these files and of all that they import.

    users: by each definition. looked_up: the names that some code takes from an object, which may be a module.
    """

    def __init__(self, root: Path, paths: Iterable[str]) -> None:
        self._root = root
        self._paths: dict[str, str | None] = {}
        self._waiting = list(paths)
        self.modules: dict[str, dict[str, Definition]] = {}
        self.users = defaultdict[Place, set[Place]](set)
        self.looked_up: set[str] = set()
        self._passed: list[tuple[str, Place]] = []
        read: set[str] = set()
        while self._waiting:
            if (path := self._waiting.pop()) not in read:
                read.add(path)
                for name, definition in self._module(path).items():
                    self._read(Place(path, name), definition)
        for path, user in self._passed:
            for name in self.looked_up.intersection(self.modules[path]):
                self.users[Place(path, name)].add(user)
        self._add_fixtures()

    def __iter__(self) -> Iterator[tuple[Place, Definition]]:
        for path, module in self.modules.items():
            for name, definition in module.items():
                yield Place(path, name), definition

    def __getitem__(self, place: Place) -> Definition:
        return self.modules[place.path][place.name]

    @cached_property
    def loaded(self) -> set[str]:
        """The attributes and quoted words of the modules that import others by a computed name."""
        found: set[str] = set()
        for module in self.modules.values():
            if "importlib" in module or "import_module" in module:
                for definition in module.values():
                    found.update(node.attr for node in definition.nodes if isinstance(node, ast.Attribute))
                    found.update(each.rpartition(":")[2] for each in definition.strings)
        return found

    def _module(self, path: str) -> Mapping[str, Definition]:
        if path not in self.modules:
            self.modules[path] = definitions(path, (self._root / path).read_text(encoding="utf-8"))
            self._waiting.append(path)
        return self.modules[path]

    def _path(self, module: str) -> str | None:
        """Return the file of a module of the project."""
        if module not in self._paths:
            stem = module.replace(".", "/")
            if module.startswith("clusterspec.") and module.split(".")[1] in _LINKED:
                stem = stem.removeprefix("clusterspec/")
            files = (f"{stem}/__init__.py", f"{stem}.py")
            self._paths[module] = next((each for each in files if (self._root / each).is_file()), None)
        return self._paths[module]

    def _read(self, user: Place, definition: Definition) -> None:
        own, local = self.modules[user.path], _imports(user.path, definition.nodes)
        if user.name != BODY:
            self.users[Place(user.path, BODY)].add(user)
        if module := definition.imported and self._path(definition.imported):
            self._module(module)
        elif definition.imported:
            self._use(definition.imported.split("."), user)
        attribute_of = {node.value: node for node in definition.nodes if isinstance(node, ast.Attribute)}
        for node in definition.nodes:
            if isinstance(node, ast.Name):
                attributes, outer = [], node
                while outer := attribute_of.pop(outer, None):
                    attributes.append(outer.attr)
                if node.id in local:
                    self._use([*local[node.id].split("."), *attributes], user)
                elif node.id in own:
                    self._use_in(user.path, [node.id, *attributes], user)
                else:
                    self.looked_up.update(attributes)
        self.looked_up.update(node.attr for node in attribute_of.values())
        self.looked_up.update(filter(str.isidentifier, definition.strings))

    def _use(self, names: list[str], user: Place) -> None:
        """Record the use of what has this full name."""
        for end in range(len(names), 0, -1):
            if path := self._path(".".join(names[:end])):
                self._use_in(path, names[end:], user)
                return

    def _use_in(self, path: str, names: list[str], user: Place) -> None:
        module = self._module(path)
        if not names:
            self._passed.append((path, user))
            return
        name = names[0] if names[0] in module else BODY
        self.users[Place(path, name)].add(user)
        if module[name].imported:
            self._use([*module[name].imported.split("."), *names[1:]], user)

    def _add_fixtures(self) -> None:
        """A step, a fixture or a test uses a fixture by the name of a parameter; anything may by a string."""
        fixtures = defaultdict[str, list[Place]](list)
        for place, definition in self:
            if (decorator := definition.fixture) and not place.path.startswith("tests/"):
                renamed = (each.value for each in getattr(decorator, "keywords", ()) if each.arg == "name")
                fixtures[next(map(ast.literal_eval, renamed), place.name)].append(place)
        for user, definition in self:
            names: set[str] = set()
            if definition.decorators and not user.path.startswith("tests/"):
                names |= {node.arg for node in definition.nodes if isinstance(node, ast.arg)}
            if any(
                getattr(node, "attr", "") in {"getfixturevalue", "usefixtures"} for node in definition.nodes
            ):
                names |= definition.strings
            for name in names.intersection(fixtures):
                for place in fixtures[name]:
                    # That of a step module is only for its own steps.
                    if place.path == user.path or not _has_scenarios(self.modules[place.path]):
                        self.users[place].add(user)


def _has_scenarios(module: Mapping[str, Definition]) -> bool:
    return "scenarios" in module and module["scenarios"].imported.startswith("pytest_bdd")
