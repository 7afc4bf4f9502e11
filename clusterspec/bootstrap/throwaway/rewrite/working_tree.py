"""Copy the working tree, with uncommitted changes and without the files that give access to production."""

import base64
import contextlib
import os
import re
import zlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.repository.reading import files, limits
from clusterspec.bootstrap.repository.reading.kustomizations import KUSTOMIZATION_FILE_NAMES
from clusterspec.bootstrap.repository.reading.paths import folder_of
from clusterspec.bootstrap.repository.reading.programs import RenderOutput
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.rewrite import git_filters, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.placeholders import generate_private_key
from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.target.inventory.problem import UserError

AGE_KEY = re.compile(r"AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]{58,}")
PRIVATE_KEY, TLS_KEY = "a private key", "tls.key"
MAX_FILE_BYTES = 50 * limits.MIB
MAX_TOTAL_BYTES = 1024 * limits.MIB
_PEM_KEY = re.compile(
    r"^-----BEGIN ((?:[A-Z0-9]+ )?PRIVATE KEY)-----[^-]*(?:-(?!----)[^-]*)*(?:-----END \1-----)?",
    re.MULTILINE,
)
_ACCESS_FILES = {
    "an age key": re.compile(rf"^{AGE_KEY.pattern}\s*$", re.MULTILINE),
    "a PGP key": re.compile(r"^-----BEGIN PGP PRIVATE KEY BLOCK", re.MULTILINE),
    "an SSH key": re.compile(
        r"^(-----BEGIN OPENSSH PRIVATE KEY|---- BEGIN SSH2 ENCRYPTED PRIVATE KEY|PuTTY-User-Key-File-\d)",
        re.MULTILINE,
    ),
    PRIVATE_KEY: _PEM_KEY,
    "a service account key": re.compile(r'\A\s*\{[^{}]*"private_key": ?"-----BEGIN'),
    # Gatekeeper and other products also have the kind Config.
    "a kubeconfig": re.compile(
        r"""\A(?=.*^["']?clusters["']?:)(?=.*^["']?users["']?:)"""
        r'|\A\s*\{(?=.*"clusters" ?:)(?=.*"(current-context|contexts|users)" ?:)',
        re.MULTILINE | re.DOTALL,
    ),
    "a talosconfig": re.compile(r"^contexts:\n +\S+:\n(?: .*\n)*? +key: \S", re.MULTILINE),
    "a Terraform state": re.compile(
        r'\A\s*\{[^{}]*"terraform_version" ?:|^ {0,2}"terraform_version": ', re.MULTILINE
    ),
}
"""The patterns for YAML files only matter if a file cannot be parsed, as with a template or a merge conflict."""
_ACCESS_FIELD = re.compile(r"\b(contexts|users|machine|certs)[\"']?\s*:")
_KEY_KINDS = frozenset({"an SSH key", PRIVATE_KEY})
_BASE64 = re.compile(rb"[A-Za-z0-9+/=\s]+")
_BYTE_ORDER_MARKS = b"\xef\xbb\xbf\xff\xfe"


@dataclass(frozen=True, slots=True)
class FilteredFile:
    """A file that a Git filter encrypts. `text` is its content in the working tree, or "" if that is binary."""

    filter: str
    text: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class Copy:
    """The copy of a working tree.

    Attributes:
        names: The regular files, relative to `root`.
        links: The symbolic links, whose targets are all in the copy.
        omitted: The reason for each file that was not copied.
        filtered: The files that a Git filter encrypts. They are empty until `filtered_files` generates their values.
        outputs: The results of Kustomize, because a plan renders the copy after each round of edits.

    """

    root: Path
    names: list[str] = field(default_factory=list[str])
    links: list[str] = field(default_factory=list[str])
    omitted: dict[str, str] = field(default_factory=dict[str, str])
    filtered: dict[str, FilteredFile] = field(default_factory=dict[str, FilteredFile])
    outputs: dict[bytes, RenderOutput] = field(default_factory=dict[bytes, RenderOutput], repr=False)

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


def copy_working_tree(checkout: Path, destination: Path, later: Copy | None = None) -> Copy:
    """Copy the files that Git does not ignore, including those of submodules. Raises UserError.

    An exported revision has its filtered files in encrypted form. They take their structure from the `later` copy.
    """
    checkout, copy = checkout.resolve(), Copy(destination)
    try:
        names, links = _list_entries(checkout, "", copy.omitted)
        sizes = {name: (checkout / name).stat().st_size for name in names}
        _check_total_size(checkout, sum(size for size in sizes.values() if size <= MAX_FILE_BYTES))
        destination.mkdir(parents=True)
        filters = git_filters.find_encrypted(checkout, names)
        for name, size in sizes.items():
            if later and name in later.filtered:
                _withhold_file(name, later.filtered[name], copy)
            else:
                _copy_file(checkout, name, size, copy, filters.get(name, ""))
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


def _copy_file(checkout: Path, name: str, size: int, copy: Copy, git_filter: str) -> None:
    if size > MAX_FILE_BYTES:
        copy.omitted[name] = f"it is larger than {MAX_FILE_BYTES // limits.MIB} MiB"
        return
    content = (checkout / name).read_bytes()
    text = _decode_any(content)
    access_kind = describe_access(text)
    # A later step replaces an age key in the middle of a text, but only of one that it can read.
    if (match := AGE_KEY.search(text)) and match[0] not in (_read_text(checkout / name) or ""):
        access_kind = "an age key"
    secret_key = access_kind in _KEY_KINDS and _find_secret_key(checkout, name)
    if access_kind and not secret_key:
        copy.omitted[name] = f"it is {access_kind}"
        return
    if git_filter and (not secret_key or secret_key == TLS_KEY):
        _withhold_file(name, FilteredFile(git_filter, _read_text(checkout / name) or ""), copy)
        return
    # Kustomize needs the file. The key of a TLS Secret must also match its certificate.
    if secret_key and secret_key != TLS_KEY:
        key = _get_substitute_key(name)
        replaced, count = _PEM_KEY.subn(lambda _: key, text)
        content = (replaced if count and not git_filter else key).encode("latin-1")
        copy.omitted[name] = f"it is {access_kind}, so a generated key takes its place"
    (copy.root / name).parent.mkdir(parents=True, exist_ok=True)
    (copy.root / name).write_bytes(content)
    copy.names.append(name)


def _withhold_file(name: str, file: FilteredFile, copy: Copy) -> None:
    (copy.root / name).parent.mkdir(parents=True, exist_ok=True)
    copy.write(name, "")
    copy.filtered[name] = file


@cache
def _get_substitute_key(_name: str) -> str:
    """A file gets the same key in each copy, so that two revisions do not differ in it."""
    return generate_private_key().strip()


def _find_secret_key(checkout: Path, name: str) -> str:
    """Return the key under which a kustomization in a parent folder puts a file into a Secret, or ""."""
    for folder in Path(name).parents:
        kustomizations = (checkout / folder / file for file in KUSTOMIZATION_FILE_NAMES)
        texts = (_read_text(file) or "" for file in kustomizations if file.is_file())
        for document in (document for text in texts for document in yaml_files.parse_if_valid(text)):
            for generator in filter_mappings(get(document, "secretGenerator")):
                for entry in (*get(generator, "files", default=[]), *get(generator, "envs", default=[])):
                    key, _, path = str(entry).rpartition("=")
                    if os.path.normpath(folder / path) == name:
                        return key or Path(path).name
    return ""


def _decode_any(content: bytes) -> str:
    """Return a text in which the ASCII characters of any character encoding are intact, also below gzip or base64."""
    with contextlib.suppress(zlib.error):
        content = zlib.decompressobj(zlib.MAX_WBITS | 16).decompress(content, MAX_FILE_BYTES) or content
    content = content.replace(b"\0", b"").lstrip(_BYTE_ORDER_MARKS)
    if _BASE64.fullmatch(content):
        with contextlib.suppress(ValueError):
            content = base64.b64decode(content).replace(b"\0", b"").lstrip(_BYTE_ORDER_MARKS)
    return content.decode("latin-1").replace("\r\n", "\n").replace("\r", "\n")


def describe_access(text: str) -> str:
    """Return which kind of key or access file a text is, such as "a kubeconfig"; "" for any other text."""
    if matched := next((kind for kind, pattern in _ACCESS_FILES.items() if pattern.search(text)), ""):
        return matched
    # The text may have been decoded as Latin-1, which yields characters that YAML forbids.
    documents = (
        yaml_files.parse_if_valid(re.sub(r"[^\t\n -~]", "?", text)) if _ACCESS_FIELD.search(text) else []
    )
    return next(filter(None, map(_describe_document, documents)), "")


def _describe_document(document: Any) -> str:
    def is_plain(*path: str) -> bool:
        value = get(document, *path, default="")
        return bool(value) and not value.startswith(("ENC[", "${", "{{"))

    if any(
        get(context, "key") or get(context, "auth")
        for context in get(document, "contexts", default={}).values()
    ):
        return "a talosconfig"
    users = filter_mappings(get(document, "users"))
    is_config = get(document, "kind") == "Config" or get(document, "clusters") is not None
    if is_config and any(isinstance(user.get("user"), dict) for user in users):
        return "a kubeconfig"
    if is_plain("machine", "token") or is_plain("machine", "ca", "key"):
        return "a Talos machine configuration"
    return "a Talos secrets bundle" if is_plain("certs", "os", "key") else ""


def _read_text(file: Path) -> str | None:
    if file.stat().st_size > files.MAX_FILE_BYTES:
        return None
    try:
        return userfiles.decode_text(file.read_bytes())
    except ValueError:
        return None
