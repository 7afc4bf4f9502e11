"""Which faults and which other tests of the proof a changed file can affect.

A changed definition is followed through its users until it ends in something that the proof knows: the steps of a
feature, a fault, a rule, known issues, a variant, a test. What ends anywhere else cannot be placed, and selects all.

    a fault, or a paragraph of batches.txt  its run
    a feature, a step, a pin                the faults that turn its scenarios red, and the tests that name them
    a rule, an analyzer, a known issue      the faults with its causes, and those of the scenarios that it concerns
    a variant, or one of its faults         its test in tests/products
    a subcommand                            the tests that name it
    documents, comments, other tests        nothing

A variant also runs the shared scenarios. A change of one selects it only through its faults or a test that names it.
"""

import gc
import importlib
import re
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import PurePosixPath
from typing import Literal

from bench.examples import LAB_APPLICATIONS
from clusterspec.findings.rule import Rule
from clusterspec.provisioning.lab import variants
from tests.proof import specification as spec
from tests.proof.diff import Change
from tests.proof.uses import BODY, Definition, Place, Uses, called, definitions, module_of
from tests.unit.faults.test_catalogue import FAULTS, ROOT

MATRIX = "tests/proof/test_matrix.py"
_PRODUCT = ("clusterspec", "fixtures", "provisioning", "reports", "steps")
_PROOF = ("tests/proof/", "tests/products/")
_FOLLOWED_FURTHER = (
    *("steps/", "tests/"),
    *(f"clusterspec/{package}/" for package in ("applications", "drills", "probes", "resources")),
)
"""A rule of these has no scenario of its own: the steps that use it tell which."""
_DOCUMENTS = re.compile(r"docs/.*|LICENSE|([^/]+/)?[^/]+\.md")
_VARIANT = re.compile(r"provisioning/lab/variants/([^/]+)/.*")
_COMMAND = re.compile(r"clusterspec/cli/(\w+)\.py:add|(?:clusterspec/)?(\w+)/__main__\.py:")
_WRAPPERS = {"cache", "contextmanager", "formerly", "lru_cache"}
"""Decorators that tell nobody of their function."""
_KEYWORD = re.compile(r"^\s*(?:Given|When|Then|And|But) (.*)", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Selected:
    """name: the slug of a fault, the path of a test file, or "" for all."""

    kind: Literal["fault", "test", "all"]
    name: str
    why: str


class Placing:
    """Places changes in today's checkout."""

    def __call__(self, change: Change) -> list[Selected]:
        """Return what a change selects, each with the first reason that was found."""
        found: dict[tuple[str, str], Selected] = {}
        for each in self._file(change):
            if each.kind == "all":
                return [each]
            found.setdefault((each.kind, each.name), each)
        return list(found.values())

    @cached_property
    def tests(self) -> list[str]:
        """The test files beside the matrix."""
        return [path for path in _files(_PROOF, "test_*.py") if path != MATRIX]

    @cached_property
    def uses(self) -> Uses:
        """Of the product, of the proof, and of what pytest loads for it."""
        product = (path for path in _files(_PRODUCT) if not path.startswith("reports/out/"))
        gc.disable()  # or it would search the growing syntax trees again and again
        try:
            return Uses(ROOT, [*product, *_files(_PROOF), "conftest.py", "tests/conftest.py"])
        finally:
            gc.enable()

    def _file(self, change: Change) -> Iterator[Selected]:
        path = change.path
        if _DOCUMENTS.fullmatch(path) and not path.startswith("platform/"):
            return
        if path.startswith("examples/"):
            test = "examples" if path.split("/")[1] in LAB_APPLICATIONS else "applications"
            yield Selected("test", f"tests/products/test_{test}.py", "it is a part of an example")
        elif path.endswith(".py") and not path.startswith("platform/"):
            yield from self._code(change)
        elif variant := _VARIANT.fullmatch(path):
            yield from self._variant(variant[1], f"it is a part of the variant {variant[1]}")
        elif path.startswith("features/") and path.endswith(".feature"):
            yield from self._feature(path.removeprefix("features/").removesuffix(".feature"), "")
        elif path == spec.PINS_FILE:
            yield from self._scenarios([line.rpartition(": ")[0] for line in _differing(change, "\n")], "")
        elif path == "tests/proof/batches.txt":
            words = " ".join(_differing(change, "\n\n")).split()
            yield from self._faults(FAULTS.keys() & set(words), "its run has other faults")
        else:
            yield from self._data(PurePosixPath(path))

    def _data(self, path: PurePosixPath) -> Iterator[Selected]:
        """Data of steps and tests is placed by the code that has its name, or that of one of its folders."""
        top = path.parts[0]
        if top not in {"bench", "steps", "tests"}:
            yield _all("every run may read it")
            return
        names = {path.stem, path.name, *(path.parts[1:-1] if top != "steps" else ())}
        readers = [
            place
            for place, definition in self.uses
            if (place.path.startswith(f"{top}/") or (top == "steps" and place.path.startswith("fixtures/")))
            and any(names.intersection(each.split("/")) for each in definition.strings)
        ]
        if str(path).startswith("tests/products/"):
            yield from self._products("it is data of their tests")
        elif top == "steps" and not readers:
            yield _all("no step names it")
        elif top == "steps" or not str(path).startswith(
            ("tests/unit/", "tests/integration/", "tests/corpus/")
        ):
            yield from self._followed(readers)
        if str(path).startswith("tests/proof/"):
            yield _all("it is a part of the proof")

    def _code(self, change: Change) -> Iterator[Selected]:
        path = change.path
        if path.startswith(("bench/", "tests/")) and not path.startswith(_PROOF) and not self._is_read(path):
            return
        try:
            old, new = (definitions(path, text or "") for text in (change.old, change.new))
        except SyntaxError, ValueError:
            yield _all("it is not valid Python")
            return
        changed = [name for name in {**old, **new} if _code(old, name) != _code(new, name)]
        if changed and not self._is_read(path) and (ROOT / path).exists():
            yield _all("no module imports it")
        present = self.uses.modules.get(path, {}) if changed else {}
        yield from self._followed([Place(path, name) for name in changed if name in present])
        for name in changed:
            if name not in present:
                yield from self._removed(Place(path, name), old.get(name) or new[name])

    def _is_read(self, path: str) -> bool:
        try:
            return path in self.uses.modules
        except SyntaxError:
            return True

    def _removed(self, place: Place, definition: Definition) -> Iterator[Selected]:
        """Its users have changed too, so only those that find it at run time are left."""
        public = not definition.imported and not place.name.startswith("_")
        if place.path.startswith("tests/products/"):
            yield from self._end(place, "it has lost a definition") or ()
        elif _feature_of(place.path) in spec.sentences() or _VARIANT.fullmatch(place.path):
            yield from self._end(place, f"{place.name} is gone") or ()
        elif self._is_looked_up(place, definition) or (public and _is_catalogue(place.path)):
            yield _all(f"{place.name or 'a statement'} is gone, and was found at run time")

    def _followed(self, changed: Iterable[Place]) -> Iterator[Selected]:
        """Follow definitions through their users, the shortest way first."""
        ways = {place: (place,) for place in changed}
        waiting = deque(ways)
        while waiting:
            place = waiting.popleft()
            way = " → ".join(_called(each, ways[place][0].path) for each in ways[place])
            users, ended = self._users(place), self._end(place, way)
            if ended is not None:
                yield from ended
                if not place.path.startswith(_FOLLOWED_FURTHER) and not _VARIANT.fullmatch(place.path):
                    continue
            elif self._is_loaded(place) or (not users and self._is_looked_up(place, self.uses[place])):
                yield from self._unplaced(place, way)
            for user in sorted(users - ways.keys()):
                ways[user] = (*ways[place], user)
                waiting.append(user)

    def _unplaced(self, place: Place, way: str) -> Iterator[Selected]:
        if place.path.startswith("tests/products/"):
            yield from self._products(way)
        else:
            yield _all(f"{way}, which every run may use")

    def _users(self, place: Place) -> set[Place]:
        users = self.uses.users[place] - {place}
        if place.name == "COLLECTORS":
            # They fill the fields of the chapter's observations.
            return users | {Place(place.path, "Observations")}
        if command := _COMMAND.fullmatch(f"{place.path}:{place.name}"):
            return users | self._callers(command[1] or command[2])
        return users

    def _callers(self, command: str) -> set[Place]:
        """Return what may start a subcommand, or a package as a program."""
        word = command.replace("_", "-")
        line = re.compile(rf"(clusterspec|-m)[ .]{word}\b")
        found = {
            Place(path, BODY) for path in self.tests if PurePosixPath(path).stem.startswith(f"test_{word}")
        }
        for place, definition in self._of_the_proof:
            starts = place.path.startswith("tests/products/") or "-m" in definition.strings
            if (starts and word in definition.strings) or any(map(line.search, definition.strings)):
                found.add(place)
        return found

    @cached_property
    def _of_the_proof(self) -> list[tuple[Place, Definition]]:
        return [each for each in self.uses if each[0].path.startswith((*_PROOF, "tests/shared_lab.py"))]

    def _is_loaded(self, place: Place) -> bool:
        """Whether it is found as the units of the lab are, whoever else imports it."""
        likely = place.name.isupper() or place.path.startswith("provisioning/")
        return likely and place.name in self.uses.loaded - {BODY, "COLLECTORS"}

    def _is_looked_up(self, place: Place, definition: Definition) -> bool:
        """Whether pytest, Python or the product may find a definition without naming it in the source."""
        if place.name.startswith("pytest_"):
            return True
        if definition.imported or _COMMAND.fullmatch(f"{place.path}:{place.name}"):
            return False
        if definition.fixture:
            return any(each.arg == "autouse" for each in getattr(definition.fixture, "keywords", ()))
        if place.path.startswith(("tests/", "bench/")) and not place.path.startswith(_PROOF):
            return False
        if definition.is_function:
            registers = {called(each) for each in definition.decorators} - _WRAPPERS
            return bool(registers) or place.name in self.uses.loaded
        return place.name == BODY or place.name in self.uses.looked_up

    def _end(self, place: Place, way: str) -> Iterable[Selected] | None:
        """Return what a definition selects by itself; None if only its users tell."""
        path, name = place
        definition = self.uses.modules.get(path, {}).get(name, Definition())
        if name.startswith("pytest_") or any(called(each) == "hookimpl" for each in definition.decorators):
            return self._unplaced(place, way)
        if path == MATRIX:
            return self._faults((slug for slug, fault in FAULTS.items() if not fault.variant), way)
        if path in self.tests:
            return [Selected("test", path, way)]
        if variant := _VARIANT.fullmatch(path):
            return self._variant(variant[1], way)
        if _is_catalogue(path) and name.lower() in FAULTS:
            return self._faults([name.lower()], way)
        return self._step(place, definition, way) or self._diagnosis(place, way)

    def _step(self, place: Place, definition: Definition, way: str) -> Iterator[Selected] | None:
        if _feature_of(place.path) in spec.sentences():
            return self._feature(_feature_of(place.path), way)
        if any(called(each) in {"given", "when", "then", "step"} for each in definition.decorators):
            return self._sentence(place, way)
        return None

    def _diagnosis(self, place: Place, way: str) -> Iterable[Selected] | None:
        path, name = place
        if name.isupper() and f"\n{name} = Rule(" in _text(path):
            rule = getattr(importlib.import_module(module_of(path)), name, None)
            return self._causes(*spec.of_rule(rule), way) if isinstance(rule, Rule) else None
        if path.startswith("clusterspec/health/") and name in {"analyze", "analyze_further"}:
            return self._causes(*spec.of_the_walk(), way)
        if path.startswith("clusterspec/diagnosis/chapters/") and name == "KNOWN_ISSUES":
            return self._causes(*spec.of_issues(PurePosixPath(path).stem), way)
        return None

    def _causes(self, causes: set[str], patterns: list[str], way: str) -> Iterator[Selected]:
        for slug, fault in FAULTS.items():
            if fault.cause in causes:
                yield from self._faults([slug], f"{way}, which finds {fault.cause}")
        for name in spec.matching(patterns):
            yield from self._faults(spec.turning(name), f"{way}, which may explain {name.id}")

    def _sentence(self, place: Place, way: str) -> Iterator[Selected]:
        """A shared step."""
        understands = spec.understood_by(module_of(place.path), place.name)
        for feature, sentences in sorted(spec.sentences().items()):
            if understands(sentences):
                yield from self._feature(feature, f"{way} → features/{feature}.feature")
        for path, words in self._words.items():
            if understands([sentence for each in words for sentence in _KEYWORD.findall(each)]):
                yield Selected("test", path, f"{way}, a step of its scenarios")

    def _feature(self, feature: str, way: str) -> Iterator[Selected]:
        if feature not in spec.sentences():
            yield _all("its scenarios are gone, and the others may run with other faults")
        yield from self._scenarios([feature], way)

    def _scenarios(self, patterns: list[str], way: str) -> Iterator[Selected]:
        """The faults that turn these scenarios red or have them as witnesses, and the tests that name them."""
        for name in spec.matching(patterns):
            why = f"{way} → {name.id}" if way else name.id
            yield from self._faults(spec.turning(name), why)
            if name.id in spec.WITNESSES:
                everyone = (slug for slug, fault in FAULTS.items() if not fault.variant)
                yield from self._faults(everyone, f"{why}, a witness of every run")
            folders = {f"steps/{name.feature}.py", f"steps/{name.feature.partition('/')[0]}", str(name)}
            for path, words in self._words.items():
                if words & {name.id, name.feature, f"{name.feature.partition('/')[0]}/*", *folders}:
                    yield Selected("test", path, why)

    def _faults(self, slugs: Iterable[str], why: str) -> Iterator[Selected]:
        for slug in sorted(slugs):
            if variant := FAULTS[slug].variant:
                yield from self._variant(variant, f"{why} → {slug}")
            else:
                yield Selected("fault", slug, why)
            for path, words in self._words.items():
                if slug in words:
                    yield Selected("test", path, f"{why} → {slug}")

    def _variant(self, variant: str, why: str) -> list[Selected]:
        grown = (one for name in variants.list_names() for one in variants.load([name]))
        changed = {variant, *(one.name for one in grown if one.grown_from == variant)}
        found = [Selected("test", path, why) for path in self._variants if changed & self._variants[path]]
        return found or [_all(f"no test builds the variant {variant}")]

    def _products(self, why: str) -> list[Selected]:
        return [Selected("test", path, why) for path in self.tests if path.startswith("tests/products/")]

    @cached_property
    def _variants(self) -> dict[str, set[str]]:
        """The variants that each test file builds."""
        built = re.compile(r'(?:VariantLab\("|--variant[= ]|products\.(?=\w+_lab import))([a-z]+)')
        return {path: set(built.findall((ROOT / path).read_text(encoding="utf-8"))) for path in self.tests}

    @cached_property
    def _words(self) -> dict[str, set[str]]:
        """The strings of each test file, and of the constants that it takes from others."""
        found: dict[str, set[str]] = {path: set() for path in self.tests}
        for place, definition in self._of_the_proof:
            for path in {place.path, *(user.path for user in self.uses.users[place])} & found.keys():
                found[path] |= definition.strings
        return found


def _all(why: str) -> Selected:
    return Selected("all", "", why)


def _files(folders: Iterable[str], pattern: str = "*.py") -> list[str]:
    """Links to folders are not followed."""
    found = (file for folder in folders for file in (ROOT / folder).rglob(pattern))
    return sorted(file.relative_to(ROOT).as_posix() for file in found)


def _text(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8") if (ROOT / path).exists() else ""


def _code(module: dict[str, Definition], name: str) -> tuple[str, ...] | None:
    return module[name].code if name in module else None


def _differing(change: Change, separator: str) -> set[str]:
    """Return the lines or paragraphs that only one side has, without comments."""
    old, new = (
        {" ".join(each.split()) for each in re.sub(r"(?m)^#.*", "", text or "").split(separator)}
        for text in (change.old, change.new)
    )
    return old ^ new


def _feature_of(path: str) -> str:
    return path.removeprefix("steps/").removesuffix(".py") if path.startswith("steps/") else ""


def _is_catalogue(path: str) -> bool:
    return path.startswith("clusterspec/faults/catalogue/")


def _stem(test: str) -> str:
    return PurePosixPath(test).stem.removeprefix("test_").replace("_", " ")


def _called(place: Place, beside: str) -> str:
    name = place.name or "the module"
    return name if place.path == beside else f"{module_of(place.path).removeprefix('clusterspec.')}:{name}"
