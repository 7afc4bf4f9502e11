"""Package the Helm charts in upstream Go modules as a Helm repository for the lab."""

import gzip
import hashlib
import io
import tarfile
from collections.abc import Iterable, Mapping
from pathlib import Path

import yaml

from clusterspec.lab.artifacts.pins import Chart

Files = Mapping[str, bytes]
"""The files of a chart, by their paths in it."""
INDEX = "index.yaml"
_EXCLUDED_FOLDERS = ("ci", "tests")
"""Helm would store these folders with every revision of a release."""
_INDEX_KEYS = (
    *(
        "annotations",
        "apiVersion",
        "appVersion",
        "condition",
        "dependencies",
        "deprecated",
        "description",
        "home",
    ),
    *("icon", "keywords", "kubeVersion", "maintainers", "name", "sources", "tags", "type", "version"),
)
"""The chart keys allowed in an index. Helm and Flux reject any other key, such as Cilium's `links`."""


def read(chart: Chart, source: Path, version: str) -> Files:
    """Read a chart from a module's source. A chart without a version gets the module's version."""
    folder = source / chart.folder
    # Skip Markdown files, because Helm would treat a README in templates/ as a manifest.
    paths = (
        file.relative_to(folder) for file in folder.rglob("*") if file.is_file() and file.suffix != ".md"
    )
    files = {
        str(path): (folder / path).read_bytes() for path in paths if path.parts[0] not in _EXCLUDED_FOLDERS
    }
    for pattern, destination in chart.added.items():
        files |= {f"{destination}/{file.name}": file.read_bytes() for file in source.glob(pattern)}
    if template := files.pop("Chart.template.yaml", None):
        metadata = yaml.safe_load(template) | {"version": version, "appVersion": version}
        files["Chart.yaml"] = yaml.safe_dump(metadata).encode()
    return files


def publish(charts: Iterable[Files], folder: Path) -> None:
    """Create the folder of a repository. Its index has relative URLs, so any server can offer it."""
    folder.mkdir()
    entries: dict[str, object] = {}
    for files in charts:
        metadata = yaml.safe_load(files["Chart.yaml"])
        name, archive = f"{metadata['name']}-{metadata['version']}.tgz", _pack_chart(metadata["name"], files)
        (folder / name).write_bytes(archive)
        index_entry = {key: value for key, value in metadata.items() if key in _INDEX_KEYS}
        entries[metadata["name"]] = [
            index_entry | {"urls": [name], "digest": hashlib.sha256(archive).hexdigest()}
        ]
    (folder / INDEX).write_text(yaml.safe_dump({"apiVersion": "v1", "entries": entries}))


def _pack_chart(name: str, files: Files) -> bytes:
    """Return an archive without times and owners, so that the same files have the same digest."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for path, content in sorted(files.items()):
            entry = tarfile.TarInfo(f"{name}/{path}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return gzip.compress(packed.getvalue(), mtime=0)
