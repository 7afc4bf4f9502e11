"""Search scripts, documents and playbooks for instructions that create an object."""

import re
from collections.abc import Iterable, Iterator, Mapping

from clusterspec.bootstrap.repository.reading import charts, limits
from clusterspec.bootstrap.repository.reading.paths import is_within
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation

_SKIPPED_SUFFIXES = (".png", ".jpg", ".jpeg", ".gif", ".webp", ".svg", ".pdf", ".tgz", ".gz", ".zip", ".lock")
_HELM = re.compile(r"helm (?:install|upgrade)|helm_release|core\.helm|^releases:", re.MULTILINE)
_PROSE_SUFFIXES = (".md", ".mdx", ".rst", ".adoc", ".txt")
_STARTS_CONTROLLER = re.compile(
    r"\bflux (?:bootstrap|install)\b"
    r"|(?:helm|kubectl|kustomize)\b[^\n]{0,300}(?:flux-(?:operator|instance)|gotk-|argo-?cd)"
)
_SHORT_KINDS = {"ConfigMap": "cm|config_map", "Namespace": "ns", "PersistentVolumeClaim": "pvc|volume_claim"}


def find_files_creating(repo: Repository, kind: str, name: str) -> Iterator[str]:
    """Yield the files that mention creating an object."""
    # Secrets are created in too many ways to list, so any mention of the name counts.
    regex = _build_name_regex(name) if kind == "Secret" else _build_creation_regex(kind, name)
    pattern = re.compile(regex, re.DOTALL | re.IGNORECASE)
    return (file for file, text in read_other_texts(repo).items() if name in text and pattern.search(text))


def find_creation(repo: Repository, files: Iterable[str], kind: str, name: str) -> FileLocation | None:
    """Return where one of these files has a command, template or Terraform resource that creates an object."""
    creation = re.compile(_build_creation_regex(kind, name), re.DOTALL | re.IGNORECASE)
    # A manifest in a document is an illustration, and "create the Secret" may describe what a controller does.
    command = re.compile(rf"(?:kubectl|oc)\b.*\bcreate\b(?:\\\n|.){{0,200}}?{_build_name_regex(name)}")
    texts = read_other_texts(repo)
    creating = (file for file in files if not file.endswith(".md") or command.search(texts[file]))
    return locate({file: texts[file] for file in creating}, creation)


def locate(texts: Mapping[str, str], pattern: re.Pattern[str]) -> FileLocation | None:
    """Return the line at which the first match in these files ends."""
    for file, text in texts.items():
        if match := pattern.search(text):
            return FileLocation(file, text.count("\n", 0, match.end()) + 1)
    return None


def read_instructions(repo: Repository) -> dict[str, str]:
    """Return the texts that may be part of a bootstrap.

    A document must be the repository's own README, say so in its path, or start the controller.
    """
    return repo.once(
        "instructions",
        lambda: {
            file: text
            for file, text in read_other_texts(repo).items()
            if not file.endswith(_PROSE_SUFFIXES)
            or file.lower().startswith("readme.")
            or "bootstrap" in file.lower()
            or _STARTS_CONTROLLER.search(text)
        },
    )


def _build_name_regex(name: str) -> str:
    return rf"(?<![\w-]){re.escape(name)}(?![\w-])"


def _build_creation_regex(kind: str, name: str) -> str:
    name_regex = _build_name_regex(name)
    kind_regex = "|".join(filter(None, (re.escape(kind), _SHORT_KINDS.get(kind))))
    regex = rf"(?:create\W+|kind\W+|kubernetes_\w*?)(?:{kind_regex})(?:\b|_v1).{{0,200}}?{name_regex}"
    if kind == "Namespace":
        regex += rf"|create.?namespace.{{0,300}}?{name_regex}|{name_regex}.{{0,300}}?create.?namespace"
    return regex


def find_installs_into(repo: Repository, namespace: str) -> Iterator[str]:
    """Yield the files that install a chart into a namespace with the Helm CLI, helmfile, Ansible or Terraform."""
    namespace_pattern = re.compile(rf"(?:\s-n|namespace)\W{{1,20}}{re.escape(namespace)}(?![\w-])")
    texts = read_other_texts(repo)
    return (
        file
        for file, text in texts.items()
        if namespace and _HELM.search(text) and namespace_pattern.search(text)
    )


def find_chart_installs(repo: Repository, chart: str) -> Iterator[str]:
    """Yield the files that install a chart with the Helm CLI. ``chart`` is a regex for its name."""
    return find_matching_files(repo, build_helm_pattern(chart))


def build_helm_pattern(chart: str, verbs: str = "install|upgrade|template") -> re.Pattern[str]:
    """Return a pattern for a Helm command. ``chart`` is a regex for the name of its chart."""
    return re.compile(rf"helm\s+(?:{verbs})(?:\\\n|[^\n]){{0,400}}?[\s/](?:{chart})(?![\w-])")


def find_matching_files(repo: Repository, pattern: re.Pattern[str]) -> Iterator[str]:
    """Yield the non-manifest files that match a pattern."""
    texts = read_other_texts(repo)
    return (file for file, text in texts.items() if pattern.search(text))


def read_other_texts(repo: Repository) -> dict[str, str]:
    """Return the text of each file that is not a manifest, by file name."""
    return repo.once("other texts", lambda: _read_non_manifests(repo))


def _read_non_manifests(repo: Repository) -> dict[str, str]:
    manifests = {obj.file for obj in repo.written} | {
        layer.at().file for release in repo.releases for layer in release.layers
    }
    local_chart_folders = [folder for folder in charts.find_chart_folders(repo.files.names) if folder]
    return {
        file: repo.files.begin(file, limits.MAX_SOURCE_BYTES)
        for file in repo.files.names
        if file not in manifests
        and not file.endswith((*_SKIPPED_SUFFIXES, "kustomization.yaml"))
        and not file.startswith("clusterspec-")
        and (file.endswith(".md") or not any(is_within(file, folder) for folder in local_chart_folders))
    }
