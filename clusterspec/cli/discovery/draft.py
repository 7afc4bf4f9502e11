"""Drafts an inventory file from a running cluster, for `clusterspec init`.

This module runs the discovery functions, chooses the most certain `Fact` for each key, and renders the facts that pass
inventory validation as TOML.
"""

import re
import tomllib
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path
from typing import cast

from clusterspec.cli.discovery import (
    checkout,
    cni,
    credentials,
    front,
    gitops,
    logins,
    machines,
    names,
    networks,
    observability,
    platform,
    reach,
    unsupported,
)
from clusterspec.cli.discovery.cluster import Cluster, add_secret_keys
from clusterspec.cli.discovery.document import InventoryDocument, is_default, sanitize_comment
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core import paths
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.target import kubeconfig
from clusterspec.target.inventory import InventoryErrors
from clusterspec.target.inventory.load import validate_document

EXAMPLE_INVENTORY = paths.INVENTORIES / "example-live.toml"
_KUBECONFIG = "kubeconfig"
_SNAPSHOT_FINDERS = (
    networks.discover_nodes,
    networks.discover_optional_nodes,
    networks.discover_pools,
    networks.discover_vips,
    networks.discover_cidrs,
    cni.discover_cni,
    names.discover_resolvers,
    names.discover_certificates,
    platform.discover_ingress,
    platform.discover_storage,
    platform.discover_idle_workloads,
    platform.discover_vault,
    platform.discover_backups,
    platform.discover_registry,
    platform.discover_probe,
    platform.discover_services,
    platform.discover_websites,
    observability.discover_metrics,
    observability.discover_alerts,
    observability.discover_logs,
    observability.discover_traces,
    observability.discover_dashboards,
    credentials.discover_credentials,
    gitops.discover_flux,
)


@dataclass(frozen=True, slots=True)
class DiscoverySources:
    """The inputs of discovery. The repository, Talos and VPS inputs are optional.

    Attributes:
        workstation: Runs commands and sends requests from the local machine.
        path: The path at which the inventory will be written.
        repository: A checkout of the cluster's Git repository.
        ssh: The SSH destination ("user@host") of the VPS in front of the cluster.
        vps: Runs commands on that VPS.

    """

    kubeconfig: Path
    workstation: Vantage
    path: Path
    repository: Path | None = None
    talosconfig: Path | None = None
    ssh: str = ""
    vps: Vantage | None = None


@dataclass(frozen=True, slots=True)
class Draft:
    """A drafted inventory as TOML text, and its summary.

    Attributes:
        missing: Validation errors in the cluster access settings. The draft is valid if there are none.
        found: The number of keys for which a value was discovered.
        guessed: The number of those keys that the user should review.
        notes: Messages about sources that could not be read.
        out_of_reach: The endpoints and programs that are unavailable on the workstation.
        unsupported: The detected products that no inventory table can describe.
        incomplete: The sections that were only partly discovered, and are therefore commented out.

    """

    text: str
    missing: tuple[str, ...] = ()
    found: int = 0
    guessed: int = 0
    notes: tuple[str, ...] = field(default=())
    out_of_reach: tuple[str, ...] = ()
    unsupported: tuple[str, ...] = ()
    incomplete: tuple[str, ...] = ()


def build_draft(sources: DiscoverySources) -> Draft:
    """Draft an inventory. This takes about ten seconds, or about a minute if a repository is read too.

    Raises:
        UserError: the kubeconfig is invalid.
        CannotObserve: the API server does not respond.

    """
    kubeconfig.register_secrets(sources.kubeconfig)
    notes = list[str]()
    api = Api(sources.kubeconfig, sources.workstation)
    cluster = add_secret_keys(Cluster.of(api), api)
    rendered = render_draft(collect_facts(sources, cluster, notes), sources.path, notes)
    unsupported_lines = tuple(
        map(sanitize_comment, unsupported.describe_unsupported(DiscoveredCluster.of(cluster)))
    )
    footer = "".join(f"#   {line}\n" for line in unsupported_lines)
    return replace(
        rendered,
        text=rendered.text + (footer and f"\n# Seen, but not supported:\n{footer}"),
        unsupported=unsupported_lines,
    )


def collect_facts(sources: DiscoverySources, cluster: Cluster, notes: list[str]) -> list[Fact]:
    """Collect facts from all sources, and append a note for each source that fails."""
    known = DiscoveredCluster.of(cluster)
    notes += [f"not readable: {kind} ({reason})" for kind, reason in cluster.snapshot.unread.items()]
    facts = [*collect_option_facts(sources, cluster)]
    results = list(map_concurrently(_run_task, _list_slow_tasks(sources, known)).values())
    results += [_run_task(partial(finder, known)) for finder in _SNAPSHOT_FINDERS]
    for new_facts, new_notes in results:
        facts += new_facts
        notes += new_notes
    return facts


def collect_option_facts(sources: DiscoverySources, cluster: Cluster) -> Iterator[Fact]:
    """Yield the facts that come from the command-line options and the kubeconfig."""
    yield Fact("cluster.name", kubeconfig.cluster_name(sources.kubeconfig), "the kubeconfig")
    yield Fact("cluster.provider", "existing")
    yield Fact("cluster.conventions", False, "true only if this cluster is the reference platform")  # noqa: FBT003
    yield Fact("cluster.kubernetes_version", cluster.version, "the API server")
    if cluster.identity:
        yield Fact("cluster.identity", cluster.identity, "the UID of the namespace kube-system")
    yield Fact("cluster.kubeconfig", _KUBECONFIG)
    yield from _discover_access(sources.kubeconfig)
    yield Fact("vantages.workstation.kind", "local")
    user, _, host = sources.ssh.rpartition("@")
    if host:
        yield Fact("vantages.vps.kind", "ssh")
        yield Fact("vantages.vps.host", host)
    if user:
        yield Fact("vantages.vps.user", user)


def _discover_access(path: Path) -> Iterator[Fact]:
    """Yield the kubeconfig's context and original location. `path` itself may be an in-memory copy."""
    access = kubeconfig.load_context(path)
    yield Fact("cluster.context", access.context, "the kubeconfig")
    if len(access.files) == 1 and access.files[0].is_file():
        yield Fact(f"credentials.{_KUBECONFIG}.file", str(access.files[0].absolute()))
    else:
        yield Fact(
            f"credentials.{_KUBECONFIG}.environment",
            kubeconfig.VARIABLE,
            "the kubeconfig is not a single file",
        )


DiscoveryTask = Callable[[], Iterable[Fact]]


def _list_slow_tasks(sources: DiscoverySources, known: DiscoveredCluster) -> Iterator[DiscoveryTask]:
    """Yield the slow discovery tasks, which run in parallel."""
    yield partial(names.discover_zone, known, sources.workstation)
    yield partial(logins.discover_logins, known, sources.workstation)
    workstation = reach.Workstation(sources.workstation, sources.kubeconfig, sources.talosconfig)
    yield partial(reach.discover_unreachable_endpoints, known, workstation)
    yield partial(reach.discover_missing_programs, known, workstation)
    addresses = networks.list_node_addresses(known)
    if not addresses:
        return
    yield partial(machines.discover_local_network, sources.workstation, addresses[0])
    if sources.talosconfig:
        yield partial(
            machines.discover_talos_settings, sources.workstation, sources.talosconfig, addresses[0]
        )
    if sources.vps:
        yield partial(front.discover_vps, sources.vps, names.infer_zone(known))
    if sources.repository:
        ingress_addresses = [IPv4Address(address) for _, address in known.balancers("ingress")]
        within = networks.find_enclosing_network(ingress_addresses or [IPv4Address(addresses[0])])
        yield partial(checkout.discover_repository, sources.repository, within)


def _run_task(task: DiscoveryTask) -> tuple[list[Fact], list[str]]:
    """Run a discovery task and return its facts and errors. A malformed object stops only this task."""
    facts = list[Fact]()
    try:
        facts.extend(task())
    except (CannotObserve, OSError) as error:
        return facts, [str(error)]
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        finder = getattr(task, "func", task)
        # The text of the error may quote a setting.
        return facts, [f"{finder.__name__} could not parse an object ({type(error).__name__})"]
    return facts, []


def render_draft(facts: Iterable[Fact], path: Path, notes: Iterable[str] = ()) -> Draft:
    """Render the most certain fact for each key as TOML. Guessed and invalid values become comments."""
    facts_by_key: dict[str, Fact] = {
        key: fact
        for key, fact in _choose_facts(facts).items()
        if fact.others or not is_default(key, fact.value)
    }
    discovered_sections = dict.fromkeys(
        key.partition(".")[0] for key, fact in facts_by_key.items() if not fact.guess
    )
    facts_by_key |= {fact.key: fact for fact in _suggest_test_images(facts_by_key)}
    rejection_reasons = dict[str, str]()
    # Drop the facts that fail validation and render again, until no error can be resolved that way.
    while True:
        text = f"{InventoryDocument(facts_by_key, rejection_reasons).text()}\n{_read_example_footer(facts_by_key)}"
        errors = _validate_draft(text, path)
        rejected_keys = _choose_keys_to_drop(errors, facts_by_key)
        if not rejected_keys:
            break
        rejection_reasons |= rejected_keys
        for rejected_key in rejected_keys:
            facts_by_key = {
                key: fact for key, fact in facts_by_key.items() if not _is_within(key, rejected_key)
            }

    out_of_reach = list[str]()
    for key in (reach.PLACES_KEY, reach.PROGRAMS_KEY):
        if key in facts_by_key:
            out_of_reach += cast("list[str]", facts_by_key[key].value)
    document = tomllib.loads(text)
    return Draft(
        text=text,
        missing=tuple(f"{key}: {reason}" for key, reason in errors.items()),
        found=len(facts_by_key),
        guessed=sum(fact.needs_review for fact in facts_by_key.values()),
        notes=tuple(notes),
        out_of_reach=tuple(out_of_reach),
        incomplete=tuple(section for section in discovered_sections if section not in document),
    )


def _choose_keys_to_drop(errors: Mapping[str, str], facts_by_key: Mapping[str, Fact]) -> dict[str, str]:
    """Return the invalid keys with their errors, or whole tables if no error belongs to a single key."""
    if invalid_keys := {key: reason for key, reason in errors.items() if key in facts_by_key}:
        return invalid_keys
    return {
        table: f"{key}: {reason}"
        for key, reason in errors.items()
        if (table := _find_table_to_drop(key, reason, facts_by_key))
    }


def _choose_facts(facts: Iterable[Fact]) -> dict[str, Fact]:
    """Choose the most certain fact for each key, and record ties as alternatives."""
    facts_by_key = dict[str, Fact]()
    for fact in sorted(facts, key=lambda candidate: candidate.doubt):
        first = facts_by_key.setdefault(fact.key, fact)
        if first.doubt == fact.doubt:
            facts_by_key[fact.key] = first.tied_with([fact.value])
    return facts_by_key


def _find_table_to_drop(key: str, reason: str, facts_by_key: Iterable[str]) -> str:
    """Return the optional table to drop to resolve an error: one that requires or contains the key."""
    words = key.partition("[")[0].split(".")
    enclosing = (".".join(words[:length]) for length in range(len(words), 0, -1))
    for table in (*re.findall(r"which \[(\w+)\] needs", reason), *enclosing):
        if table != "cluster" and any(_is_within(chosen_key, table) for chosen_key in facts_by_key):
            return table
    return ""


def _is_within(key: str, table: str) -> bool:
    return f"{key}.".startswith(f"{table}.")


def _validate_draft(text: str, path: Path) -> dict[str, str]:
    """Return the draft's validation errors by key."""
    try:
        validate_document(tomllib.loads(text), path)
    except InventoryErrors as errors:
        return {error.key: f"found {error.found}; allowed: {error.allowed}" for error in errors.errors}
    return {}


def _suggest_test_images(facts_by_key: Mapping[str, Fact]) -> Iterator[Fact]:
    """Suggest the example inventory's test images whose registries are mirrored."""
    if "registry.mirrored" in facts_by_key:
        images: list[str] = tomllib.loads(EXAMPLE_INVENTORY.read_text(encoding="utf-8"))["registry"]["unseen"]
        mirrored = cast("list[str]", facts_by_key["registry.mirrored"].value)
        if mirrored_images := [image for image in images if image.partition("/")[0] in mirrored]:
            yield Fact(
                "registry.unseen",
                mirrored_images,
                "example images; use images that the registry has not cached yet",
                guess=True,
            )


def _read_example_footer(facts_by_key: Mapping[str, Fact]) -> str:
    """Return the example inventory's text on capabilities and nightly runs, which cannot be discovered."""
    text = EXAMPLE_INVENTORY.read_text(encoding="utf-8")
    footer = text[text.index("# Disruptive actions, such as") : text.index("\n# The layers of the checkout")]
    # The example's [nightly] table sets a long deadline, which only DNS scenarios need. Otherwise omit the table, so
    # that users can append their own.
    if any(_is_within(key, "dns") for key in facts_by_key):
        return footer
    return footer[: footer.index("\n[nightly]") + 1]
