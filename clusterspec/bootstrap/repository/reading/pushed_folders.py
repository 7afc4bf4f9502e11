"""Find the folders of the checkout from which scripts and workflows build OCI artifacts."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.bootstrap.repository.reading.files import CheckoutFiles
from clusterspec.bootstrap.repository.reading.paths import file_name_of, join_path
from clusterspec.bootstrap.repository.reading.shell import Script
from clusterspec.bootstrap.repository.reading.sources import normalize_repo_url
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject

FOLDER_ANNOTATION = "clusterspec/folder"
"""Marks a source that delivers only one folder of the repository. The copy for a throwaway cluster has these."""
_PUSH = "push artifact"
_RECIPES = re.compile(r"(?i)makefile|justfile|\.just$|taskfile|workflows/|-ci\.ya?ml$")


def find_pushed_folders(
    files: CheckoutFiles, scripts: Iterable[Script], written: Sequence[RenderedObject]
) -> dict[FileLocation, str]:
    """Map the place of each source to a subfolder, if the commands that name its artifact name only that one."""
    urls = {obj.at(): str(obj.get("spec", "sync", "url") or obj.get("spec", "url")) for obj in written}
    addresses = {place: normalize_repo_url(url) for place, url in urls.items() if url.startswith("oci://")}
    folders = defaultdict[FileLocation, set[str]](set)
    for words in _list_commands(files, scripts) if addresses else ():
        # The registry often has another name inside the cluster, so only the artifact's own name is compared.
        artifacts = {file_name_of(word).partition(":")[0] for word in words if ":" in file_name_of(word)}
        paths = {join_path("", word.removeprefix("--path=")) for word in words[3:] or words[1:]}
        for place in (place for place, address in addresses.items() if file_name_of(address) in artifacts):
            folders[place] |= paths & files.folders
    for obj in written:
        if folder := obj.get("metadata", "annotations", FOLDER_ANNOTATION):
            folders[obj.at()] = {str(folder)} & files.folders
    return {place: min(found) for place, found in folders.items() if len(found) == 1 and min(found)}


def _list_commands(files: CheckoutFiles, scripts: Iterable[Script]) -> Iterator[Sequence[str]]:
    # A script may pass the artifact and the folder to a function, so all its commands count.
    yield from (command.words for script in scripts if _PUSH in script.text for command in script.commands)
    for name in filter(_RECIPES.search, files.names):
        lines = files.begin(name, limits.MAX_SOURCE_BYTES).replace("\\\n", " ").splitlines()
        yield from (
            re.sub(r"[\"']|\$\{\{.*?\}\}|\$\(.*?\)", "", line).split() for line in lines if _PUSH in line
        )
