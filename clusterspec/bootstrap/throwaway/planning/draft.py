"""Draft the `[throwaway]` table from the repository alone, and summarize what can run."""

import re
import tempfile
import textwrap
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.repository.simulation.outside import ExistingObjects
from clusterspec.bootstrap.throwaway.cluster import serving
from clusterspec.bootstrap.throwaway.planning import step_sources
from clusterspec.bootstrap.throwaway.planning.applications import Application, is_workload
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, SeveralRoots
from clusterspec.bootstrap.throwaway.planning.plan import Plan, build_plan
from clusterspec.bootstrap.throwaway.planning.selection import Request, Slice
from clusterspec.bootstrap.throwaway.planning.step_sources import quote_toml
from clusterspec.bootstrap.throwaway.planning.viability import KIND_STORAGE_CLASS, Obstacle
from clusterspec.bootstrap.throwaway.rewrite import isolating, outside, working_tree, yaml_files
from clusterspec.bootstrap.throwaway.rewrite.placeholders import ANY_NAMESPACE, DEFAULT_DOMAIN, Placeholders
from clusterspec.bootstrap.throwaway.rewrite.rewriting import Rewriter
from clusterspec.core.jsonobjects import filter_mappings
from clusterspec.core.text import join_with_and, pluralize, sanitize_text, truncate_end
from clusterspec.target.inventory.throwaway import Throwaway

_WIDTH = 120
_MAX_ENTRIES = 5
"""The most lines that one part of the summary takes."""


@dataclass(frozen=True, slots=True)
class ThrowawayDraft:
    """The TOML text of the table, the lines for the terminal, and the application to try first."""

    text: str
    notes: list[str]
    first: str = ""


def draft_settings(checkout: Path) -> ThrowawayDraft:
    """Rewrite a temporary copy as a run would, and describe the result. Raises UserError."""
    try:
        return _draft(checkout, Throwaway(), [])
    except SeveralRoots as several:
        first, *others = sorted(several.choices, key=lambda root: "prod" not in root)
        return _draft(checkout, Throwaway(root=first), others)


def _draft(checkout: Path, settings: Throwaway, other_roots: list[str]) -> ThrowawayDraft:
    def complete_settings(original: Deployment) -> Throwaway:
        classes = sorted(_list_missing_classes(original))
        return replace(settings, skip=tuple(_list_skips(original)), storage_classes=tuple(classes))

    with tempfile.TemporaryDirectory(prefix="clusterspec-draft-") as temporary:
        folder = Path(temporary)
        copy = working_tree.copy_working_tree(checkout, folder / "copy")
        rewriter = Rewriter(copy, settings, Placeholders(folder, {}), serving.make_url(), complete_settings)
        plan = build_plan(rewriter, Request())
        original = plan.original
        existing = ExistingObjects(original.repository, original.objects)
        # A script or a guide creates these Secrets in the real cluster.
        manual = {
            obstacle: obstacle.target
            for obstacle in plan.selection.obstacles
            if obstacle.target
            and obstacle.target.kind == "Secret"
            and (existing.is_declared(obstacle.target) or existing.find_mention(obstacle.target))
        }
        steps, to_do = step_sources.draft_lines(original)
        lines = [*_format_head(original, other_roots), *steps]
        first = _choose_first(plan, manual)
    lines += _format_list(
        "domains", "Pods resolve every name in these zones to the ingress.", _guess_domains(original)
    )
    lines += _format_list(
        "skip", "A throwaway cluster cannot provide what these objects need.", _list_skips(original)
    )
    lines += [
        "# Pods reach only the cluster and these hostnames or networks. A run reports what else they tried.",
        "internet = []",
    ]
    classes = dict.fromkeys(rewriter.settings.storage_classes, "")
    lines += _format_list(
        "storage_classes", "These become copies of the cluster's default StorageClass.", classes
    )
    if manual:
        lines += [
            "",
            "# The repository creates these Secrets by hand. A run generates the keys that workloads read.",
        ]
        lines += (
            f"[throwaway.secrets.{quote_toml(f'{target.namespace}/{target.name}')}]"
            for target in dict.fromkeys(manual.values())
        )
    variables = list(_format_variables(plan))
    notes = list(
        _summarize(plan, [obstacle for obstacle in plan.selection.obstacles if obstacle not in manual])
    )
    notes += (f"  to do: {note}" for note in to_do)
    if variables:
        notes.append("  to do: check the generated variables under [throwaway.secrets], such as the domain")
    return ThrowawayDraft(
        "\n".join([*lines, *variables, ""]), [*map(sanitize_text, notes)], first.name if first else ""
    )


def _choose_first(plan: Plan, solved: Iterable[Obstacle]) -> Application | None:
    """Return the application with a website that has the fewest obstacles, and then the fewest prerequisites."""
    viability, ignored = plan.viability, {*solved}

    def measure(application: Application) -> tuple[int, ...]:
        chosen = Slice(viability)
        chosen.add_request(Request((application.name,), is_derived=True))
        targets = {obstacle.target for obstacle in chosen.summarize().obstacles} - {o.target for o in ignored}
        # A chart for one product, such as a monitoring stack, usually has several workloads.
        charts = [release.chart for member in chosen.members for release in member.releases]
        size = sum(map(is_workload, chosen.members)) + 3 * sum(
            "app-template" not in chart for chart in charts
        )
        # An operator with a dashboard is not what a user wants to see first.
        own = (
            release for member in viability.layout.list_members(application) for release in member.releases
        )
        return len(targets), any(map(known_charts.list_api_groups, own)), size, len(chosen.members)

    deployed = [
        app for app in plan.selection.applications if app.name in plan.selection.deployed and app.workloads
    ]
    return min([app for app in deployed if app.hosts] or deployed, key=measure, default=None)


def _summarize(plan: Plan, obstacles: list[Obstacle]) -> Iterator[str]:
    selection, original = plan.selection, plan.original
    yield (
        f"throwaway cluster: {original.controller} deploys {original.root}; "
        f"{len(selection.deployed)} of {pluralize(len(selection.applications), 'application')} can run"
    )
    names = ", ".join(sorted(selection.deployed))
    wrapper = textwrap.TextWrapper(
        _WIDTH, "  can run: ", "    ", break_on_hyphens=False, max_lines=_MAX_ENTRIES + 2
    )
    yield from wrapper.wrap(names)
    by_reason = defaultdict[str, list[str]](list)
    for name, obstacle in sorted(selection.unavailable.items()):
        by_reason[obstacle.what].append(name)
    groups = sorted(by_reason.items(), key=lambda group: -len(group[1]))
    reasons = [f"{join_with_and(names, limit=4)}: {why}" for why, names in groups]
    yield from _list_some("cannot run", reasons, 2 * _MAX_ENTRIES, "--application=NAME gives the reason")
    cut_off = {change.subject for change in plan.changes if change.is_outside}
    if cut_off:
        yield f"  {pluralize(len(cut_off), 'object')} would reach production; a run lists what it leaves out or changes"
    unread = {
        entry.place.file: f"{entry.place}: {entry.why}"
        for entry in original.repository.unread
        if entry.kind in {"yaml", "rendered"}
        and not entry.elsewhere
        and not re.search("is a template|is not fetched", entry.why)
    }
    yield from _list_some("not read", [*unread.values()], _MAX_ENTRIES, "`clusterspec decisions` lists them")
    problems = [*plan.defects, *(obstacle.what for obstacle in obstacles)]
    yield from _list_some(
        "obstacle", problems, _MAX_ENTRIES, "a run lists those of its applications, with advice"
    )


def _list_some(label: str, entries: list[str], limit: int, rest: str) -> Iterator[str]:
    shown = entries if len(entries) <= limit else entries[: limit - 1]
    yield from (truncate_end(f"  {label}: {' '.join(entry.split())}", 2 * _WIDTH) for entry in shown)
    if len(shown) < len(entries):
        yield f"  {label}: {len(entries) - len(shown)} more; {rest}"


def _format_head(deployment: Deployment, other_roots: list[str]) -> Iterator[str]:
    yield "[throwaway]"
    yield f"root = {quote_toml(deployment.root)}"
    if other_roots:
        yield f"# Other roots: {sanitize_text(join_with_and(other_roots))}"


def _format_list(key: str, comment: str, entries: Mapping[str, str]) -> list[str]:
    lines = (
        f"    {quote_toml(name)},{why and f'  # {sanitize_text(why)}'}".replace("\n", " ")
        for name, why in entries.items()
    )
    return [f"# {comment}", f"{key} = [", *lines, "]"] if entries else []


def _guess_domains(deployment: Deployment) -> dict[str, str]:
    parents = Counter(host.partition(".")[2] for host in deployment.list_hosts())
    return {parent: "" for parent, count in sorted(parents.items()) if count > 1 and "." in parent}


def _list_skips(original: Deployment) -> dict[str, str]:
    """Return what cannot run, with the reasons. A custom resource stands for all of its kind."""
    custom = {
        str(obj): f"{obj.kind} *"
        for obj in original.objects
        if outside.classify_kind("unavailable", obj.body)
    }
    kinds = Counter(f"{obj.kind} *" for obj in original.objects)
    patterns = Counter(custom[str(obj)] for obj in original.objects if str(obj) in custom)
    return {
        custom[name]
        if name in custom and 1 < patterns[custom[name]] == kinds[custom[name]]
        else name: f"needs {need}"
        for name, need in sorted(isolating.list_unavailable(original))
        if need != isolating.RAW_DISKS  # every run leaves these out
    }


def _list_missing_classes(deployment: Deployment) -> set[str]:
    """Return the StorageClasses that PVCs request and that no deployed manifest defines."""
    bodies = [*(obj.body for obj in deployment.objects), *(release.values for release in deployment.releases)]
    requested = {name for body in bodies for name in _list_requested_classes(body)}
    provided = {KIND_STORAGE_CLASS}
    for obj in deployment.objects:
        if obj.kind == "StorageClass":
            provided.add(obj.name)
        elif obj.kind == "PersistentVolume":
            provided.add(obj.get("spec", "storageClassName"))
    for release in deployment.releases:
        if release.chart in {"openebs", "local-path-provisioner"}:  # these charts create their own classes
            values = str(release.values)
            provided.update(name for name in requested if name in values or release.chart.startswith(name))
    return requested - provided


def _list_requested_classes(body: object) -> Iterator[str]:
    """Yield the valid StorageClass names in a manifest or in Helm values, which excludes variables."""
    for mapping in yaml_files.iter_nested_mappings(body):
        name = mapping.get("storageClassName") or mapping.get("storageClass")
        if default := re.fullmatch(r"\$\{\w+:?[-=](.+)\}", str(name)):
            name = default[1]
        if (
            isinstance(name, str)
            and name == name.lower()
            and name.replace("-", "").replace(".", "").isalnum()
        ):
            yield name


def _format_variables(plan: Plan) -> Iterator[str]:
    """Yield the generated values that Flux substitutes into manifests, as commented TOML for the user to correct."""
    deployment = plan.deployment
    generated = {change.subject for change in plan.changes if "placeholders" in change.what}
    sources = {
        (obj.namespace, source.get("name"))
        for obj in deployment.objects
        for source in filter_mappings(obj.get("spec", "postBuild", "substituteFrom"))
    }
    values = {**plan.placeholders.variables}
    for obj in deployment.objects:
        if str(obj) in generated and (obj.namespace, obj.name) in sources:
            values[obj.name] = {key: value or "" for key, value in decode_data(obj).items()}
    for name, entries in values.items():
        namespace, *others = [namespace for namespace, source in sources if source == name] or [ANY_NAMESPACE]
        if settings := {key: value for key, value in entries.items() if value and _is_setting(value, plan)}:
            yield f"\n# Flux substitutes these generated values. Replace {DEFAULT_DOMAIN} by your domain."
            yield f"# [throwaway.secrets.{quote_toml(f'{ANY_NAMESPACE if others else namespace}/{name}')}]"
            yield from (f"# {quote_toml(key)} = {quote_toml(value)}" for key, value in settings.items())


def _is_setting(value: str, plan: Plan) -> bool:
    is_secret = value == plan.placeholders.password or "\n" in value or "AGE-SECRET" in value
    return not is_secret
