"""Read pins.toml, and check it against the go.mod folders.

pins.toml fixes the version of every program in the lab; one entry is called a pin. A go.mod folder is a directory
below `modules/` with the go.mod and go.sum of a build. "The product" is the upstream source of a Go module, which
the lab may patch.
"""

import hashlib
import json
import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.lab.variants import Subset, find_paths, find_subset, list_borrowed
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda_pins
from clusterspec.target.programs.conda_pins import Check, CondaPrograms, parse_check, parse_conda

HERE = Path(__file__).parent
PINS = HERE / "pins.toml"
MODULES = HERE / "modules"
LOCKS = HERE / "wheels"
PRODUCT = "product"
"""The folder for the patched copy of a module with its own go.mod folder; a `replace` directive points here."""

_GO_KEYS = {
    "name",
    "module",
    "version",
    "go_sum",
    "flags",
    "ldflags",
    "environment",
    "check",
    "binaries",
    "manifests",
    "charts",
    "instead",
    "edits",
    "without",
    "unimported",
    "folders",
    "folder",
}
_CONDA_KEYS = {"name", "version", "build", "archive", "packages", "programs", "check"}
_WHEEL_KEYS = {"name", "package", "version", "programs", "check", "within"}
_PYTHON_KEYS = {"name", "package", "version", "without"}
_MAVEN_KEYS = {"name", "artifact", "version", "type", "sha256", "within", "prepare", "without"}
_DEBIAN_KEYS = {"package", "series", "programs"}
_UNPACKED_KEYS = {"name", "version", "packages", "without"}


@dataclass(frozen=True, slots=True)
class Toolchain:
    """The Go toolchain: its Python package, and its version ("1.27.3")."""

    package: str
    version: str


@dataclass(frozen=True, slots=True)
class BuildSettings:
    """Flags, linker flags and environment of a Go build; part of its artifact's key."""

    flags: tuple[str, ...]
    ldflags: tuple[str, ...]
    environment: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Chart:
    """A Helm chart in a folder of a module's source.

    ``added`` maps patterns of the module's files to folders of the chart: files that upstream adds at release time.
    """

    folder: str
    added: Mapping[str, str] = field(default_factory=dict[str, str])


@dataclass(frozen=True, slots=True)
class Edit:
    """A text replacement in one file of the upstream source.

    `text` must occur exactly once, and is replaced with `by`. If `until` is set, everything up to its next
    occurrence is replaced too; "" means the end of the file.
    """

    file: str
    text: str
    by: str = ""
    until: str | None = None


@dataclass(frozen=True, slots=True)
class GoModule:
    """A pinned Go module and the programs that are built from it.

    Attributes:
        go_sum: The SHA-256 of the go.sum file.
        binaries: The Go package of each program, by the program's name in the lab.
        settings: The common build settings combined with this module's own.
        folder: The go.mod folder.
        manifests: Glob patterns of the Kubernetes manifests to extract. They do not affect compilation.
        charts: The Helm charts to extract. They do not affect compilation.
        instead: Maps upstream files to the files in `folder` that replace them.
        edits: Text replacements in upstream files.
        folders: Maps upstream folders to their paths in an image. They do not affect compilation.
        without: Glob patterns of the upstream files to delete.
        unimported: Maps upstream files to the imports that are removed from them.
        beside: The other patched modules that share this go.mod.
        copy: The path of the patched source, relative to the go.mod folder.

    """

    name: str
    module: str
    version: str
    go_sum: str
    binaries: Mapping[str, str]
    settings: BuildSettings
    check: Check | None
    folder: Path
    manifests: tuple[str, ...] = ()
    charts: tuple[Chart, ...] = ()
    instead: Mapping[str, str] = field(default_factory=dict[str, str])
    edits: tuple[Edit, ...] = ()
    folders: Mapping[str, str] = field(default_factory=dict[str, str])
    without: tuple[str, ...] = ()
    unimported: Mapping[str, tuple[str, ...]] = field(default_factory=dict[str, tuple[str, ...]])
    beside: tuple[GoModule, ...] = ()
    copy: str = PRODUCT

    @property
    def changes_product(self) -> bool:
        """Whether a changed copy of the product is compiled instead of the one in the module cache."""
        return bool(self.instead or self.edits or self.without or self.unimported)

    @property
    def changed(self) -> tuple[GoModule, ...]:
        """All patched modules that share this go.mod, sorted by name."""
        modules = (replace(self, beside=()), *self.beside)
        return tuple(
            sorted((module for module in modules if module.changes_product), key=lambda module: module.name)
        )

    def changes(self) -> bytes:
        """Return the patches to all modules of the go.mod, as canonical JSON."""
        patches = {
            module.name: [
                dict(module.instead),
                [asdict(edit) for edit in module.edits],
                module.without,
                dict(module.unimported),
            ]
            for module in self.changed
        }
        return json.dumps(patches, sort_keys=True).encode()

    def source(self) -> dict[str, bytes]:
        """Each file of the go.mod folder by relative path: the inputs of a build besides the module cache."""
        files = sorted(path for path in self.folder.rglob("*") if path.is_file())
        return {path.relative_to(self.folder).as_posix(): path.read_bytes() for path in files}

    def serialize_pin(self) -> bytes:
        """The pin as canonical JSON, an input of the cache key."""
        entry = {
            "name": self.name,
            "module": self.module,
            "version": self.version,
            "go_sum": self.go_sum,
            "binaries": dict(self.binaries),
            "flags": self.settings.flags,
            "ldflags": self.settings.ldflags,
            "environment": dict(self.settings.environment),
            "check": [self.check.command, self.check.prints] if self.check else None,
            **({"changes": self.changes().decode()} if self.changed else {}),
        }
        return json.dumps(entry, sort_keys=True).encode()


@dataclass(frozen=True, slots=True)
class Wheel:
    """A Python package in the project's lock file that contains programs.

    `name` is the cache name. `within` is the programs' folder below site-packages; None if they are scripts.
    """

    name: str
    package: str
    version: str
    programs: tuple[str, ...]
    check: Check
    within: str | None = None


@dataclass(frozen=True, slots=True)
class PythonTree:
    """A Python application for an image, with dependencies that ``lock`` pins by hash.

    ``without`` are patterns of paths below the packages' folder that are omitted.
    """

    name: str
    package: str
    version: str
    lock: Path
    without: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class MavenTree:
    """An archive from a Maven repository that is unpacked into an image.

    Attributes:
        artifact: The Maven coordinates, as "group:name".
        type: The archive type, such as "zip".
        within: The folder to take from the archive.
        prepare: A program in that folder, with its arguments, that runs once after unpacking.
        without: Glob patterns of the paths to omit afterwards.

    """

    name: str
    artifact: str
    version: str
    type: str
    sha256: str
    within: str
    prepare: tuple[str, ...]
    without: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class DebianPackage:
    """A Debian package of the lab's system, its upstream series, and the programs that the lab uses."""

    package: str
    series: str
    programs: tuple[SystemPath, ...]


@dataclass(frozen=True, slots=True)
class DebianTree:
    """Debian packages that are unpacked into an image.

    ``version`` is the release series of the first package; ``without`` lists patterns of omitted paths.
    """

    name: str
    version: str
    packages: tuple[str, ...]
    without: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Pins:
    """The contents of pins.toml.

    Attributes:
        packages: The Debian packages that are installed in the lab's root file system.
        condas: The lab's programs from conda-forge, with one entry per supported version.
        tools: Further conda-forge programs, which are downloaded only on demand.
        libraries: Go modules that supply only patched dependencies, manifests or charts.
        unpacked: The Debian packages that are unpacked into images.

    """

    toolchain: Toolchain
    modules: tuple[GoModule, ...]
    wheels: tuple[Wheel, ...]
    packages: tuple[DebianPackage, ...]
    pythons: tuple[PythonTree, ...] = ()
    mavens: tuple[MavenTree, ...] = ()
    condas: tuple[CondaPrograms, ...] = ()  # in every version
    tools: tuple[CondaPrograms, ...] = ()
    libraries: tuple[GoModule, ...] = ()
    unpacked: tuple[DebianTree, ...] = ()
    system_packages: tuple[str, ...] = ()  # replaces debian-packages.txt, unless it is empty

    def conda(self, name: str, version: str | None = None) -> CondaPrograms:
        """Return the conda-forge pin with this name, by default its first version.

        Raises UserError if there is none.
        """
        return conda_pins.select((*self.condas, *self.tools), name, version)

    def conda_pins(self, kubernetes: str | None = None) -> tuple[CondaPrograms, ...]:
        """Return the conda-forge programs that a lab with this Kubernetes version installs."""
        names = dict.fromkeys(pin.name for pin in self.condas)
        return tuple(self.conda(name, kubernetes if name == "kubernetes" else None) for name in names)

    def module(self, name: str) -> GoModule:
        """Return the Go module pinned under ``name``. Raises UserError if there is none."""
        for module in self.modules:
            if module.name == name:
                return module
        names = ", ".join(pin.name for pin in (*self.conda_pins(), *self.modules))
        raise UserError(f"no artifact is called {name!r}", f"use one of: {names}")


def load(path: Path = PINS, modules: Path = MODULES, variants: Sequence[str] = ()) -> Pins:
    """Read ``path`` and check it against the go.mod folders in ``modules``; add the pins of these variants.

    A smaller lab keeps only the pins in its `[subset]`. Each variant then adds its own pins.toml, and the pins that it
    `takes` from other variants. Raises one UserError that lists all errors, each with its key.
    """
    pins = _load(path, modules, None)
    if subset := find_subset(variants):
        pins = _select_subset(pins, subset)
    for file in find_paths(variants, PINS.name):
        pins = _load(file, file.with_name(MODULES.name), pins)
    for variant, name in list_borrowed(variants):
        pins = _copy_pin(pins, name, load(path, modules, [variant]))
    return pins


def _select_subset(pins: Pins, subset: Subset) -> Pins:
    """Return the pins that a smaller lab keeps. It installs a listed tool like any other program."""
    return Pins(
        toolchain=pins.toolchain,
        modules=(),
        wheels=(),
        packages=tuple(pin for pin in pins.packages if pin.package in subset.packages),
        mavens=tuple(pin for pin in pins.mavens if pin.name in subset.programs),
        condas=tuple(pin for pin in (*pins.condas, *pins.tools) if pin.name in subset.programs),
        system_packages=tuple(subset.packages),
    )


def _copy_pin(pins: Pins, name: str, variant_pins: Pins) -> Pins:
    """Return ``pins`` with the named pin copied from a variant's pins, unless it is already present."""
    for table in ("modules", "condas", "tools", "wheels", "pythons", "mavens", "unpacked"):
        existing = getattr(pins, table)
        if all(pin.name != name for pin in existing):
            borrowed = [pin for pin in getattr(variant_pins, table) if pin.name == name]
            pins = replace(pins, **{table: (*existing, *borrowed)})
    return pins


def _load(path: Path, modules: Path, base_pins: Pins | None) -> Pins:
    try:
        data = tomllib.loads(path.read_text())
        if base_pins is None and "conda" not in data:
            data |= tomllib.loads(conda_pins.FILE.read_text())
        pins = _parse(data, modules) if base_pins is None else _merge_variant_pins(base_pins, data, modules)
    except (OSError, tomllib.TOMLDecodeError, KeyError, TypeError, AttributeError) as error:
        raise UserError(
            f"{path} cannot be read: {type(error).__name__}: {error}", "correct that file"
        ) from error
    errors = [*_unknown_keys(data), *_inconsistencies(pins)]
    if errors:
        raise UserError(
            f"{path} is inconsistent:\n  " + "\n  ".join(errors), "correct that file or the go.mod folder"
        )
    return pins


def _merge_variant_pins(base_pins: Pins, data: Mapping[str, Any], modules: Path) -> Pins:
    """Add a variant's pins to the existing ones. Variants share the lab's toolchain and build settings."""
    common = tomllib.loads(PINS.read_text())
    variant_pins = _parse(
        {"wheel": (), "debian": (), **{key: common[key] for key in ("toolchain", "build")}, **data}, modules
    )
    tables = (table.name for table in fields(Pins) if table.name != "toolchain")
    return replace(
        base_pins, **{name: getattr(base_pins, name) + getattr(variant_pins, name) for name in tables}
    )


def _parse(data: Mapping[str, Any], modules: Path) -> Pins:
    programs = tuple(_parse_go_module(entry, data, modules) for entry in data.get("go", ()))
    libraries = tuple(_parse_go_module(entry, data, modules) for entry in data.get("library", ()))
    changed = [module for module in (*programs, *libraries) if module.changes_product]

    def find_patched_siblings(module: GoModule) -> tuple[GoModule, ...]:
        return tuple(other for other in changed if other.folder == module.folder and other is not module)

    return Pins(
        toolchain=Toolchain(**data["toolchain"]),
        modules=tuple(replace(module, beside=find_patched_siblings(module)) for module in programs),
        libraries=libraries,
        condas=tuple(parse_conda(entry) for entry in data.get("conda", ())),
        tools=tuple(parse_conda(entry) for entry in data.get("tool", ())),
        wheels=tuple(_parse_wheel(entry) for entry in data["wheel"]),
        packages=tuple(
            DebianPackage(entry["package"], entry["series"], tuple(map(SystemPath, entry["programs"])))
            for entry in data["debian"]
        ),
        pythons=tuple(_parse_python(entry) for entry in data.get("python", ())),
        mavens=tuple(_parse_maven(entry) for entry in data.get("maven", ())),
        unpacked=tuple(
            DebianTree(entry["name"], entry["version"], tuple(entry["packages"]), tuple(entry["without"]))
            for entry in data.get("unpacked", ())
        ),
    )


def _parse_go_module(entry: Mapping[str, Any], data: Mapping[str, Any], modules: Path) -> GoModule:
    common, folder = data["build"], entry.get("folder", entry["name"])
    ldflags = [flag.replace("{version}", entry["version"]) for flag in entry.get("ldflags", ())]
    # The last -gcflags that matches a package replaces the earlier ones.
    not_inlined = [f"-gcflags={pattern}=-dwarf=false -l" for pattern in common.get("not_inlined", ())]
    return GoModule(
        name=entry["name"],
        module=entry["module"],
        version=entry["version"],
        go_sum=entry.get("go_sum") or data.get("go_sums", {}).get(folder, "not pinned"),
        binaries=dict(entry.get("binaries", {})),
        settings=BuildSettings(
            flags=(*common["flags"], *not_inlined, *entry.get("flags", ())),
            ldflags=(*common["ldflags"], *ldflags),
            environment={**common["environment"], **entry.get("environment", {})},
        ),
        check=parse_check(entry["check"]) if "check" in entry else None,
        folder=modules / folder,
        manifests=tuple(entry.get("manifests", ())),
        charts=tuple(Chart(**chart) for chart in entry.get("charts", ())),
        instead=dict(entry.get("instead", {})),
        edits=tuple(Edit(**edit) for edit in entry.get("edits", ())),
        folders=dict(entry.get("folders", {})),
        copy=PRODUCT if folder == entry["name"] else f"changed/{entry['name']}",
        without=tuple(entry.get("without", ())),
        unimported={file: tuple(imports) for file, imports in entry.get("unimported", {}).items()},
    )


def _parse_wheel(entry: Mapping[str, Any]) -> Wheel:
    return Wheel(
        name=entry["name"],
        package=entry["package"],
        version=entry["version"],
        programs=tuple(entry["programs"]),
        check=parse_check(entry["check"]),
        within=entry.get("within"),
    )


def _parse_python(entry: Mapping[str, Any]) -> PythonTree:
    return PythonTree(
        name=entry["name"],
        package=entry["package"],
        version=entry["version"],
        lock=LOCKS / f"{entry['name']}.lock",
        without=tuple(entry.get("without", ())),
    )


def _parse_maven(entry: Mapping[str, Any]) -> MavenTree:
    return MavenTree(
        name=entry["name"],
        artifact=entry["artifact"],
        version=entry["version"],
        type=entry["type"],
        sha256=entry["sha256"],
        within=entry["within"].replace("{version}", entry["version"]),
        prepare=tuple(entry.get("prepare", ())),
        without=tuple(entry.get("without", ())),
    )


def _unknown_keys(data: Mapping[str, Any]) -> list[str]:
    tables = (
        ("conda", _CONDA_KEYS, "name"),
        ("tool", _CONDA_KEYS, "name"),
        ("go", _GO_KEYS, "name"),
        ("library", _GO_KEYS, "name"),
        ("wheel", _WHEEL_KEYS, "name"),
        ("python", _PYTHON_KEYS, "name"),
        ("maven", _MAVEN_KEYS, "name"),
        ("debian", _DEBIAN_KEYS, "package"),
        ("unpacked", _UNPACKED_KEYS, "name"),
    )
    allowed = {"schema", "toolchain", "go_sums", "build", *(table for table, _, _ in tables)}
    errors = [f"unknown table {key!r}" for key in data.keys() - allowed]
    for table, keys, title in tables:
        for entry in data.get(table, ()):
            errors += [f"{table} {entry[title]!r}: unknown key {key!r}" for key in entry.keys() - keys]
    return sorted(errors)


def _inconsistencies(pins: Pins) -> list[str]:
    errors: list[str] = []
    prebuilt = (*pins.conda_pins(), *pins.wheels)
    names = [pin.name for pin in (*prebuilt, *pins.tools, *pins.modules, *pins.pythons, *pins.mavens)]
    binaries = [binary for module in pins.modules for binary in module.binaries]
    binaries += [program for pin in prebuilt for program in pin.programs]
    packages = [package.package for package in pins.packages]
    for kind, pinned_names in (("artifact", names), ("binary", binaries), ("package", packages)):
        errors += [
            f"{kind} {name!r} is pinned twice"
            for name in sorted({n for n in pinned_names if pinned_names.count(n) > 1})
        ]
    for module in (*pins.modules, *pins.libraries):
        errors += [f"go {module.name!r}: {mistake}" for mistake in _check_module_folder(module)]
    errors += [
        f"conda {pin.name!r}: check runs {pin.check.command[0]!r}, which is not among its programs"
        for pin in (*pins.condas, *pins.tools)
        if pin.check.command[0] not in pin.programs
    ]
    for tree in pins.pythons:
        if not tree.lock.is_file():
            errors.append(f"python {tree.name!r}: {tree.lock} is missing")
        elif f"{tree.package}=={tree.version}" not in re.split(r"[ \n]", tree.lock.read_text()):
            errors.append(f"python {tree.name!r}: {tree.lock} does not pin {tree.package}=={tree.version}")
    return errors


def _check_module_folder(module: GoModule) -> list[str]:
    try:
        go_mod = (module.folder / "go.mod").read_text()
        go_sum = (module.folder / "go.sum").read_bytes()
    except OSError as error:
        return [f"{error.filename} cannot be read"]
    errors: list[str] = []
    if (actual_digest := hashlib.sha256(go_sum).hexdigest()) != module.go_sum:
        errors.append(f"go_sum is {module.go_sum}, but {module.folder / 'go.sum'} has {actual_digest}")
    lines = [line.strip().removeprefix("require ").removeprefix("tool ") for line in go_mod.splitlines()]
    if f"{module.module} {module.version}" not in lines:
        errors.append(f"go.mod does not require {module.module} {module.version}")
    errors += [
        f"go.mod has no tool {package}" for package in module.binaries.values() if package not in lines
    ]
    if module.check and module.check.command[0] not in module.binaries:
        errors.append(f"check runs {module.check.command[0]!r}, which is not built here")
    if module.changes_product and f"replace {module.module} => ./{module.copy}" not in lines:
        errors.append(f"the product is changed, and go.mod does not replace it by ./{module.copy}")
    errors += [
        f"{replacement}, to be used instead of {path}, is missing"
        for path, replacement in module.instead.items()
        if not (module.folder / replacement).is_file()
    ]
    return errors
