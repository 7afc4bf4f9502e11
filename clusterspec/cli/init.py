"""``clusterspec init``: generate an inventory from the running cluster, and scaffold a scenario suite."""

from __future__ import annotations

import argparse
import re
import shlex
import sys
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from clusterspec import paths, suites, userfiles
from clusterspec.cli import parsing
from clusterspec.cli.output import Answer, Failure, Status

if TYPE_CHECKING:
    from clusterspec.discovery.draft import Draft
    from clusterspec.inventory import Inventory

TEMPLATES = paths.PACKAGE / "cli" / "templates"
_GITIGNORE = ".gitignore"
FILES = {
    "conftest.py": "conftest.py.txt",
    "features/example.feature": "example.feature.txt",
    "steps/example.py": "example.py.txt",
    _GITIGNORE: "gitignore.txt",
}
"""The initial files of a suite, each with its template."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.command(
        commands,
        "init",
        "generate an inventory from the running cluster, and a starter suite for your own scenarios",
        _init,
        *("--kubeconfig", "--context"),
        more="Changes nothing in the cluster, reads no Secret values, and overwrites no file.\n"
        "An existing small inventory is completed; its values and comments are kept.",
    )
    parser.add_argument(
        "folder", nargs="?", type=parsing.path, default=Path(), metavar="FOLDER", help="where to write (default: .)"
    )
    parsing.add(parser, "--inventory", help=f"the inventory to write (default: FOLDER/{suites.INVENTORY})")
    parser.add_argument("--print", action="store_true", help="only print the inventory")
    add_sources(parser)


def add_sources(parser: argparse.ArgumentParser) -> None:
    """Add the options that give discovery additional sources."""
    parser.add_argument(
        "--repository", type=parsing.path, metavar="FOLDER", help="the Git checkout of the cluster's manifests"
    )
    parser.add_argument(
        "--talosconfig", type=parsing.path, metavar="FILE", help="also discover settings through the Talos API"
    )
    parser.add_argument("--ssh", default="", metavar="USER@HOST", help="the VPS in front of the cluster")


def drafted(given: argparse.Namespace, file: Path, kubeconfig_path: Path | None = None) -> Draft:
    """Draft the inventory that will be written to ``file``. Raises ``Problem`` and ``CannotObserve``."""
    from clusterspec.discovery.draft import Sources, draft
    from clusterspec.inventory import VantageSpec
    from clusterspec.inventory.problem import Problem
    from clusterspec.probes.vantage import LocalVantage
    from clusterspec.provisioning import kubeconfig, vantages

    repository, talosconfig, ssh = (
        getattr(given, name, None) for name in ("repository", "talosconfig", "ssh")
    )
    if repository and not repository.is_dir():
        raise Problem(f"{repository} is not a folder", "pass the checkout with --repository")
    if talosconfig and not talosconfig.is_file():
        raise Problem(f"the talosconfig {talosconfig} does not exist", "pass an existing file with --talosconfig")
    user, _, host = (ssh or "").rpartition("@")
    vps = vantages.opened("vps", VantageSpec(kind="ssh", host=host, user=user or None)) if host else None
    sources = Sources(
        kubeconfig=kubeconfig_path or kubeconfig.find(given.kubeconfig, given.context).path,
        workstation=LocalVantage(vantages.SPOKEN["workstation"]),
        path=file,
        repository=repository,
        talosconfig=talosconfig,
        ssh=ssh or "",
        vps=vps,
    )
    return draft(sources)


def remarks(made: Draft) -> list[str]:
    """List the parts of a draft that the user must review or complete."""
    return [
        f"{made.found} keys found, of which {made.guessed} are guesses or ties: look for “check this”",
        *(
            [f"unreachable from this machine, so their scenarios are unsupported: {', '.join(made.out_of_reach)}"]
            if made.out_of_reach
            else []
        ),
        *(f"only partly discovered, so commented out: [{section}]" for section in made.incomplete),
        *(f"seen, but not supported: {each}" for each in made.unsupported),
        *(f"did not answer: {note}" for note in made.notes),
        *(f"missing: {each}" for each in made.missing),
    ]


def _best_addition(made: Draft, file: Path) -> list[str]:
    import tomllib

    from clusterspec import text
    from clusterspec.inventory.load import checked
    from clusterspec.preflight import additions

    if (
        made.missing
        or (found := additions.best(checked(tomllib.loads(made.text), file, destroyed=True))) is None
    ):
        return []
    reason, number = found
    return [f"the most useful addition would enable up to {text.counted(number, 'scenario')}: {reason}"]


def _init(given: argparse.Namespace) -> Answer:
    folder: Path = given.folder
    file: Path = given.inventory or folder / suites.INVENTORY
    if given.print:
        made = drafted(given, file)
        print("\n".join([*remarks(made), *_best_addition(made, file)]), file=sys.stderr)
        return Answer(made.text, {"inventory": made.text, "missing": made.missing}, _status(made))
    contents = _suite(folder)
    existing, errors = _load_existing(file)
    made, conflicts = _complete(given, existing, file) if existing else (None, [])
    updated = [file] if made else []
    made = made if _exists(file) else drafted(given, file)
    contents = {file: made.text if made else "", **contents}
    written = [place for place, text in contents.items() if _create(place, text)]
    if existing and _ignore_credentials(existing, folder) and folder / _GITIGNORE not in written:
        updated.append(folder / _GITIGNORE)
    kept = [place for place in contents if place not in {*written, *updated}]
    verbs = dict.fromkeys(written, "wrote") | dict.fromkeys(updated, "completed")
    lines = [f"{verbs.get(place, 'kept ')}  {place}" for place in contents]
    lines += [f"not added, because it conflicts with your settings: {key}" for key in conflicts]
    lines += [*remarks(made), *_best_addition(made, file)] if made else []
    named = [] if file == Path(suites.INVENTORY) else [f"--inventory={file}"]
    named += [] if suites.beside(file) == folder.absolute() else [f"--suite={folder}"]
    if not suites.is_own(folder):
        lines.append(f'to do: add pytest_plugins = ["{suites.PLUGIN}"] to {folder / "conftest.py"}')
    if errors:
        lines.append(f"{errors}\nto do: fix {file} and run this command again")
    else:
        lines.append(f"next: {shlex.join(['clusterspec', 'run', *named, '--profile', 'readonly'])}")
    data: dict[str, object] = {"written": written, "completed": updated, "kept": kept}
    data |= {"missing": made.missing if made else (), "inventory_errors": errors}
    data["unsupported"] = made.unsupported if made else ()
    return Answer("\n".join(lines), data, _status(made))


def _load_existing(file: Path) -> tuple[Inventory | None, str]:
    """Return the inventory if the file exists and is valid, and otherwise its errors, if any."""
    from clusterspec.inventory import InventoryErrors, load

    try:
        # The user may not have created the credential files yet.
        return load(file, destroyed=True) if _exists(file) else None, ""
    except InventoryErrors as errors:
        return None, str(errors)


def _complete(given: argparse.Namespace, existing: Inventory, file: Path) -> tuple[Draft | None, list[str]]:
    """Complete a small inventory in place. Return the result, if it changed, and the conflicting keys."""
    import tomllib

    from clusterspec.discovery import completion
    from clusterspec.provisioning.credentials import access, directed
    from clusterspec.provisioning.private_ca import trust_ca

    if not completion.is_incomplete(existing):
        return None, []
    cluster = existing.cluster
    source = access(directed(existing, given.kubeconfig, given.context))
    other_file = given.kubeconfig and cluster.kubeconfig
    if cluster.context not in {None, source.context} or (
        other_file and access(directed(existing, context=source.context)).destination != source.destination
    ):
        raise Failure(f"{file} names another cluster than --kubeconfig or --context", Status.REFUSED)
    with trust_ca(cluster.ca_file):
        draft = drafted(given, file, source.path)
    if cluster.identity not in {None, tomllib.loads(draft.text)["cluster"].get("identity")}:
        raise Failure(
            f"the context {source.context} does not match cluster.identity in {file}", Status.REFUSED
        )
    original = userfiles.text(file)
    completed, conflicts = completion.complete_inventory(original, draft.text, file)
    if tomllib.loads(completed) == tomllib.loads(original):
        return None, conflicts
    completion.rewrite_file(file, completed)
    return replace(draft, text=completed), conflicts


def _ignore_credentials(inventory: Inventory, folder: Path) -> bool:
    """Append the credential files in this folder to its .gitignore. Return whether any was missing."""
    root, gitignore = folder.resolve(), folder / _GITIGNORE
    files = {credential.file.resolve() for credential in inventory.credentials.values() if credential.file}
    names = sorted(file.relative_to(root).as_posix() for file in files if file.is_relative_to(root))
    content = gitignore.read_bytes() if names else b""
    patterns = (re.sub(r"[][*?\\]", r"\\\g<0>", name).encode() for name in names)
    listed = {line.lstrip(b"!/") for line in content.splitlines()}
    if missing := b"".join(b"/%s\n" % pattern for pattern in patterns if pattern not in listed):
        with gitignore.open("ab") as opened:
            opened.write(missing if content.endswith(b"\n") else b"\n" + missing)
    return bool(missing)


def _status(made: Draft | None) -> Status:
    return Status.RED if made and made.missing else Status.OK


def _suite(folder: Path) -> dict[Path, str]:
    """Return the contents of a new suite's files by path. Raises ``Failure`` before anything is written."""
    if suites.is_checkout(folder):
        raise Failure(
            "this is the checkout of clusterspec itself\n  to do: name a folder: clusterspec init FOLDER"
        )
    for place in (folder, folder / suites.FEATURES, folder / suites.STEPS):
        if _exists(place) and not place.is_dir():
            raise Failure(f"{place} is not a folder")
    # Do not recreate an example that the user deleted.
    begun = any((folder / suites.FEATURES).rglob("*.feature"))
    return {
        folder / name: (TEMPLATES / template).read_text(encoding="utf-8")
        for name, template in FILES.items()
        if not (begun and "example" in name and not (folder / name).exists())
    }


def _exists(place: Path) -> bool:
    return place.exists() or place.is_symlink()


def _create(place: Path, text: str) -> bool:
    """Write a file unless it exists; return whether it was written."""
    if _exists(place):
        return False
    place.parent.mkdir(parents=True, exist_ok=True)
    with place.open("x", encoding="utf-8") as file:
        file.write(text)
    return True
