"""Find the folders of the checkout from which scripts and workflows build OCI artifacts."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from clusterspec.repository.reading import limits
from clusterspec.repository.reading.files import CheckoutFiles
from clusterspec.repository.reading.paths import file_name_of, join_path
from clusterspec.repository.reading.shell import Script
from clusterspec.repository.reading.sources import normalize_repo_url
from clusterspec.repository.values import RenderedObject

_PUSH = "push artifact"
_RECIPES = re.compile(r"(?i)makefile|justfile|\.just$|taskfile|workflows/|-ci\.ya?ml$")


def find_pushed_folders(
    files: CheckoutFiles, scripts: Iterable[Script], written: Iterable[RenderedObject]
) -> dict[str, str]:
    """Map the URL of each OCI source to a subfolder, if the commands that name its artifact name only that one."""
    urls = (obj.get("spec", "sync", "url") or obj.get("spec", "url") for obj in written)
    addresses = {normalize_repo_url(url) for url in map(str, urls) if url.startswith("oci://")}
    folders = defaultdict[str, set[str]](set)
    for words in _list_commands(files, scripts) if addresses else ():
        # The registry often has another name inside the cluster, so only the artifact's own name is compared.
        artifacts = {file_name_of(word).partition(":")[0] for word in words if ":" in file_name_of(word)}
        paths = {join_path("", word.removeprefix("--path=")) for word in words[3:] or words[1:]}
        for address in (address for address in addresses if file_name_of(address) in artifacts):
            folders[address] |= paths & files.folders
    return {address: min(found) for address, found in folders.items() if len(found) == 1 and min(found)}


def _list_commands(files: CheckoutFiles, scripts: Iterable[Script]) -> Iterator[Sequence[str]]:
    # A script may pass the artifact and the folder to a function, so all its commands count.
    yield from (command.words for script in scripts if _PUSH in script.text for command in script.commands)
    for name in filter(_RECIPES.search, files.names):
        lines = files.begin(name, limits.MAX_SOURCE_BYTES).replace("\\\n", " ").splitlines()
        yield from (
            re.sub(r"[\"']|\$\{\{.*?\}\}|\$\(.*?\)", "", line).split() for line in lines if _PUSH in line
        )
