"""Repository rule: charts, images, Git and OCI sources, and Terraform providers have pinned versions."""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import PurePosixPath

from clusterspec.bootstrap.repository.analysis import parked, pod_templates
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER, is_off
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation, build_kind_pattern
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import URL_CREDENTIALS
from clusterspec.bootstrap.repository.reading.paths import folder_of, join_path
from clusterspec.bootstrap.repository.reading.sources import normalize_repo_url
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import walk_values

EXACT = re.compile(r"[v=]?\d+(\.\d+){1,3}([-+][0-9A-Za-z.+-]+)?")
FLOATING = {"dev", "develop", "edge", "latest", "main", "master", "nightly", "rolling", "stable", "unstable"}
"""Mutable tags, which publishers move to newer builds."""
_FLOATING_VARIANT = re.compile(r"(?:latest|nightly)[-_][a-z]+|[a-z]+[-_](?:latest|nightly)")
_MODULE_FOLDER = re.compile(r"(?:^|[/._-])modules?(?:/|$)")
_IMAGE_NAME = re.compile(r"[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?")
_REVISION = re.compile(r"[0-9a-f]{7,64}|(?:refs/tags/)?[\w./-]*\d+\.\d+[\w.+-]*|refs/tags/.+|sha256:.+")
_REVISION_IN_URL = re.compile(
    r"[?&](?:ref|version)=([^&]+)|githubusercontent\.com/[^/]+/[^/]+/(?:refs/heads/)?([^/]+)/|/releases/(latest)/"
)
SIGNS = (
    build_kind_pattern(*pod_templates.KINDS, "Application(?:Set)?", "(?:Git|OCI)Repository", "HelmRelease")
    + "|required_providers|helmCharts"
)
WANTED = "an exact tag or a digest"
"""The expected state, which is shown with a violation."""
_IMAGES, _CHARTS, _BRANCHES = "images", "charts", "branches"
"""The labels (``Violation.habit``) under which the report lists many similar violations as one entry."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report charts, images, sources and providers whose version could differ in a rebuild."""
    for finding in _find_unpinned(repo):
        is_disabled_file = parked.is_parked(repo, finding.place.file)
        yield replace(finding, minor=True) if is_disabled_file else finding


def _find_unpinned(repo: Repository) -> Iterator[Violation | Undetermined]:
    for release in (*repo.releases, *repo.unused_releases):
        yield from _check_chart(release)
        if release.local is None:
            yield from _check_values(release)
    for obj in repo.manifests:
        yield from _check_source(repo, obj)
        for path, container in pod_templates.list_containers(obj):
            for finding in _check_image(
                str(get(container, "image", default="")), obj.at(*path, "image"), str(obj)
            ):
                yield replace(finding, minor=_is_test_or_one_off(repo, obj))
    for source in repo.foreign:
        revision = source.text("targetRevision") or "HEAD"
        if (
            not _REVISION.fullmatch(revision)
            and not PLACEHOLDER.search(revision)
            and not re.search(r"^v?\d+$", revision)
        ):
            message = f"the revision {revision} of {normalize_repo_url(source.text('repoURL'))}"
            yield Violation(
                source.at("targetRevision"),
                str(source.object),
                message,
                "a tag or a commit",
                cause=message,
                # A source without a path only provides the owner's own values files.
                minor=_has_same_owner(repo, source.text("repoURL")) or "path" not in source.body,
                habit=_BRANCHES,
            )
    yield from _check_remote_bases(repo)
    yield from _check_providers(repo)


def _check_chart(release: HelmRelease) -> Iterator[Violation | Undetermined]:
    if (
        release.source_kind != "HelmRepository"
        or EXACT.fullmatch(release.version)
        or "sha256:" in release.version
    ):
        return
    if PLACEHOLDER.search(release.version):
        yield Undetermined(
            release.place, str(release), f"cannot determine which version {release.version} resolves to"
        )
    else:
        version_text = f"version {release.version}" if release.version else "no version"
        yield Violation(
            release.place,
            str(release),
            f"chart {release.chart} with {version_text}",
            "an exact version",
            habit=_CHARTS,
        )


def _is_test_or_one_off(repo: Repository, obj: RenderedObject) -> bool:
    """Whether an object is a Helm test, or a one-off Pod or Job. A rebuild does not depend on these."""
    is_test = "test" in str(obj.get("metadata", "annotations", "helm.sh/hook"))
    return is_test or (obj.kind in ("Job", "Pod") and parked.is_left_over(repo, obj.file))


def _has_same_owner(repo: Repository, url: str) -> bool:
    """Whether a URL belongs to the same account as this repository, so only the owner's commits change it."""
    accounts = {folder_of(own_url).partition("/")[2] for own_url in repo.addresses} - {""}
    return folder_of(normalize_repo_url(url)).partition("/")[2] in accounts


def _is_floating(tag: str) -> bool:
    return tag in FLOATING or bool(_FLOATING_VARIANT.fullmatch(tag))


def _check_values(release: HelmRelease) -> Iterator[Violation | Undetermined]:
    """Report images with a floating tag in a release's values."""
    for path, value in walk_values(release.values):
        if not path or path[-1] not in ("image", "imageTag", "tag") or not isinstance(value, str):
            continue
        siblings = get(release.values, *path[:-1], default={})
        if any(siblings.get(key) for key in ("digest", "sha")) or is_off(release.values, path):
            continue
        if path[-1] == "image":
            if ":" in value.rpartition("/")[2] and "://" not in value:
                yield from _check_image(value, release.at(*path), str(release))
        elif _is_floating(value) and ("repository" in siblings or "image" in str(path[-2:]).lower()):
            image = siblings.get("repository") or siblings.get("image") or ".".join(map(str, path[:-1]))
            place, message = release.at(*path), f"image {image} with the tag {value}"
            yield Violation(
                place, str(release), message, WANTED, cause=f"{place.file} {value}", habit=_IMAGES
            )


def _check_source(repo: Repository, obj: RenderedObject) -> Iterator[Violation]:
    if obj.kind not in ("GitRepository", "OCIRepository") or obj.group != "source.toolkit.fluxcd.io":
        return
    url, ref = str(obj.get("spec", "url", default="")), obj.get("spec", "ref", default={})
    # Flux tracks this repository by branch on purpose. A source without a URL is a patch.
    if not url or normalize_repo_url(url) in repo.addresses or ref.get("digest") or ref.get("commit"):
        return
    semver, place = str(ref.get("semver") or ""), obj.at("spec", "ref")
    if EXACT.fullmatch(semver) or PLACEHOLDER.search(semver):
        return
    if obj.kind == "OCIRepository":
        tag = str(ref.get("tag") or "latest")
        if semver or _is_floating(tag):
            yield Violation(
                place, str(obj), f"the range {semver}" if semver else f"the tag {tag}", WANTED, habit=_CHARTS
            )
        return
    name = str(ref.get("name") or "")
    if name.startswith("refs/heads/") or (not name and (semver or not ref.get("tag"))):
        branch = name.removeprefix("refs/heads/") or ref.get("branch") or "master"
        revision = f"the range {semver}" if semver and not name else f"the branch {branch}"
        yield Violation(
            place,
            str(obj),
            f"{revision} of {URL_CREDENTIALS.sub('', url)}",
            "a tag or a commit",
            cause=normalize_repo_url(url),
            minor=not semver and _has_same_owner(repo, url),
            habit=_BRANCHES,
        )


def _check_image(image: str, place: FileLocation, object_name: str) -> Iterator[Violation | Undetermined]:
    name_and_tag = image.rpartition("/")[2]
    name, _, tag = name_and_tag.partition(":")
    if not image or "@" in image or image == "auto":  # Istio injects its own image for "auto".
        return
    if not PLACEHOLDER.search(image) and not _IMAGE_NAME.fullmatch(name):
        return  # A placeholder for a script, or a chart default.
    if "${" in tag and not name_and_tag.startswith("$"):
        yield Undetermined(place, object_name, f"cannot determine the tag of the image {image}")
    elif not PLACEHOLDER.search(tag or name_and_tag) and (not tag or _is_floating(tag)):
        message = f"image {image}" if tag else f"image {image} without a tag"
        yield Violation(
            place,
            object_name,
            message,
            f"{name} with {WANTED}",
            cause=f"{folder_of(place.file) or place.file} {image}",
            habit=_IMAGES,
        )


def _check_remote_bases(repo: Repository) -> Iterator[Violation]:
    """Report remote kustomization resources that follow a branch of another repository.

    Remote resources are never fetched, so they appear in ``repo.unread`` with their URL as ``text``.
    """
    for unread in repo.unread:
        if unread.cause != "address" or not unread.text:
            continue
        match = _REVISION_IN_URL.search(unread.text)
        is_git = not re.search(r"\.(?:ya?ml|json)$", unread.text) and re.search(
            r"git(?:hub|lab)\.com|\.git\b", unread.text
        )
        revision = next(filter(None, match.groups())) if match else "HEAD" if is_git else ""
        if revision == "HEAD" or _is_floating(revision):
            # Host, owner and name of its repository.
            source = "/".join(normalize_repo_url(unread.text).split("/")[:3])
            message = f"{unread.text} follows {revision}"
            yield Violation(
                unread.place,
                unread.place.file,
                message,
                "a tag or a commit",
                cause=f"{source} {revision}",
                habit=_BRANCHES,
            )


def _check_providers(repo: Repository) -> Iterator[Violation]:
    """Report providers in a Terraform root module that have neither a version nor a lock file."""
    locked = {
        str(PurePosixPath(lock_file).parent) for lock_file in repo.files.with_suffixes(".terraform.lock.hcl")
    }
    # A child module inherits the provider versions of its caller.
    locked |= {
        join_path(folder_of(block.file), source) or "."
        for block in repo.blocks
        if block.kind == "module" and (source := str(block.body.get("source"))).startswith(("./", "../"))
    }
    for block in repo.blocks:
        folder = str(PurePosixPath(block.file).parent)
        if block.kind != "terraform" or folder in locked or _MODULE_FOLDER.search(folder):
            continue
        for required in block.inner("required_providers"):
            for name, requirement in required.body.items():
                if isinstance(requirement, dict) and not get(requirement, "version"):
                    place = required.at(name)
                    message = "it has no version constraint and no lock file"
                    yield Violation(
                        place,
                        f"provider {name} of {folder}",
                        message,
                        "a version, or a lock file in git",
                        cause=block.file,
                        habit="providers",
                    )


DECISION = Decision(
    slug="versions-are-pinned",
    signs=SIGNS,
    incident="chart-or-image-gone",
    reads=("yaml", "rendered", "hcl"),
    check=check,
)
