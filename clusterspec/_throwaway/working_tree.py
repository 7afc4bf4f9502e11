"""Copy the working tree, with uncommitted changes and without the files that give access to production."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec import userfiles
from clusterspec._throwaway import yaml_files
from clusterspec.inventory.problem import UserError
from clusterspec.repository.reading import files, limits
from clusterspec.repository.reading.paths import folder_of

MAX_FILE_BYTES = 50 * limits.MIB
MAX_TOTAL_BYTES = 1024 * limits.MIB
_ACCESS_FILES = {
    "an age key": re.compile(r"^AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]{58,}\s*$", re.MULTILINE),
    "a PGP key": re.compile(r"^-----BEGIN PGP PRIVATE KEY BLOCK", re.MULTILINE),
    "an SSH key": re.compile(r"\A-----BEGIN OPENSSH PRIVATE KEY"),
    # Gatekeeper and other products also have the kind Config.
    "a kubeconfig": re.compile(
        r'\A(?=.*^clusters:)(?=.*^users:)|\A\s*\{(?=.*"clusters":)(?=.*"current-context":)',
        re.MULTILINE | re.DOTALL,
    ),
    "a talosconfig": re.compile(r"^contexts:\n +\S+:\n(?: .*\n)*? +key: \S", re.MULTILINE),
    "a Terraform state": re.compile(r'^ {0,2}"terraform_version": ', re.MULTILINE),
}


@dataclass(frozen=True, slots=True)
class Copy:
    """The copy of a working tree.

    Attributes:
        names: The regular files, relative to `root`.
        links: The symbolic links, whose targets are all in the copy.
        omitted: The reason for each file that was not copied.

    """

    root: Path
    names: list[str] = field(default_factory=list[str])
    links: list[str] = field(default_factory=list[str])
    omitted: dict[str, str] = field(default_factory=dict[str, str])

    def iter_texts(self) -> Iterator[tuple[str, str]]:
        """Yield the name and content of each text file."""
        for name in self.names:
            if (text := _read_text(self.root / name)) is not None:
                yield name, text

    def write(self, name: str, text: str) -> None:
        """Replace or add a file. A link is replaced, not followed."""
        if name in self.links:
            self.links.remove(name)
            (self.root / name).unlink()
        if name not in self.names:
            self.names.append(name)
        (self.root / name).write_text(text, encoding="utf-8")

    def read(self, name: str) -> str:
        """Return the text of a file; "" if it is missing or binary."""
        return (name in self.names and _read_text(self.root / name)) or ""

    def load(self, name: str) -> list[Any]:
        """Return the documents of a YAML or JSON file; none if it is missing or invalid."""
        return yaml_files.parse_if_valid(self.read(name))

    def save(self, name: str, documents: list[Any]) -> None:
        """Replace or add a YAML or JSON file."""
        self.write(name, yaml_files.format_file(name, documents))


def copy_working_tree(checkout: Path, destination: Path) -> Copy:
    """Copy the files that Git does not ignore, including those of submodules. Raises UserError."""
    checkout, copy = checkout.resolve(), Copy(destination)
    try:
        names, links = _list_entries(checkout, "", copy.omitted)
        sizes = {name: (checkout / name).stat().st_size for name in names}
        _check_total_size(checkout, sum(size for size in sizes.values() if size <= MAX_FILE_BYTES))
        destination.mkdir(parents=True)
        for name, size in sizes.items():
            if reason := _explain_omission(checkout / name, size):
                copy.omitted[name] = reason
                continue
            (destination / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(checkout / name, destination / name)
            copy.names.append(name)
        for name in links:
            # An absolute link would lead back into the checkout.
            link = checkout / name
            (destination / name).parent.mkdir(parents=True, exist_ok=True)
            (destination / name).symlink_to(os.path.relpath(link.resolve(), link.parent))
            copy.links.append(name)
    except OSError as error:
        raise UserError(f"the repository {checkout} cannot be copied: {error}", "") from None
    return copy


def _list_entries(checkout: Path, prefix: str, omitted: dict[str, str]) -> tuple[list[str], list[str]]:
    """Return the files and the links below `prefix`, and add the other entries to `omitted`."""
    listing = files.discover(checkout / prefix)
    # Git still lists the files of a folder that a link has replaced.
    is_real = cache(lambda folder: (checkout / folder).resolve() == checkout / folder)
    names, links = (
        [prefix + name for name in entries if name != ".git" and is_real(folder_of(prefix + name))]
        for entries in (listing.names, listing.links)
    )
    for name, unread in listing.refused.items():
        if not unread.elsewhere:
            omitted[prefix + name] = unread.why
        elif (checkout / prefix / name / ".git").exists() and is_real(prefix + name):
            more_names, more_links = _list_entries(checkout, f"{prefix}{name}/", omitted)
            names += more_names
            links += more_links
        else:
            omitted[prefix + name] = "it is a submodule that is not checked out"
    return names, links


def _check_total_size(checkout: Path, size: int) -> None:
    if size > MAX_TOTAL_BYTES:
        raise UserError(
            f"the working tree of {checkout} has {size // limits.MIB} MiB; "
            f"the limit is {MAX_TOTAL_BYTES // limits.MIB} MiB",
            "add the files that the cluster does not need to .gitignore",
        )


def _explain_omission(file: Path, size: int) -> str:
    if size > MAX_FILE_BYTES:
        return f"it is larger than {MAX_FILE_BYTES // limits.MIB} MiB"
    access_kind = describe_access(_read_text(file) or "")
    return access_kind and f"it is {access_kind}"


def describe_access(text: str) -> str:
    """Return which kind of key or access file a text is, such as "a kubeconfig"; "" for any other text."""
    return next((access_kind for access_kind, pattern in _ACCESS_FILES.items() if pattern.search(text)), "")


def _read_text(file: Path) -> str | None:
    if file.stat().st_size > files.MAX_FILE_BYTES:
        return None
    try:
        return userfiles.decode_text(file.read_bytes())
    except ValueError:
        return None
