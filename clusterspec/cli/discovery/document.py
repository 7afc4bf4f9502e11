"""Render the inventory that `clusterspec init` drafts as TOML, in schema order.

Missing values become comments that say where to find them.
"""

from collections.abc import Iterator, Mapping
from typing import Any, cast, get_args

from clusterspec.cli.discovery.fact import Fact
from clusterspec.core.text import join_with_and
from clusterspec.core.toml_edits import format_inline_toml
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.grammar import (
    REQUIRED,
    get_table_keys,
    get_type_adapter,
    get_type_at,
    is_list,
    is_named,
    is_table,
    unwrap_type,
)
from clusterspec.target.inventory.reference import read_field_docs

LOOKUP_HINTS: Mapping[str, str] = {
    "cluster.domain": "the DNS zone that contains your hostnames",
    "node.services": "applies only to Talos and the lab",
    "talos": "on Talos, `talosctl version` and `talosctl get extensions`",
    "vips": "the VIPs, if any, of the Kubernetes API, the ingress controller and the DNS server",
    "routes": "the route that the cluster advertises on a tailnet, if it has one",
    "cluster.gateway": "the default route of a node; --talosconfig finds it",
    "node.resolvers": "the nodes' DNS resolvers; --talosconfig or --repository finds them",
    "vantages.vps.kind": "--ssh=USER@HOST finds it",
    "vantages.vps": "the VPS in front of the cluster; --ssh=USER@HOST finds it",
    "vantages.internet": "any machine with ssh outside your network, but not the VPS",
    "vps": "--ssh=USER@HOST finds it",
    "acme.production.roots": "needed if the CA is private",
    "acme.staging.roots": "needed to verify certificates of the staging environment",
    "dns.parent_server": "one of the parent zone's name servers",
    "registry.mirrored": "the registry mirrors of the nodes; --talosconfig or --repository finds them",
    "registry.unseen": "small images with BusyBox that the registry has not cached yet",
    "identity.foreign_audience": "an optional scope of the identity provider",
    "storage": "the cluster has no default StorageClass, or several",
    "probe": "install the probe DaemonSet: the manifest is in inventories/README.md",
    "repository": "--repository=DIR",
    "vips.api": "the address in the kubeconfig is not a VIP",
}
"""Advice on where to find each value that was not discovered. Other keys use their schema description."""
_MAX_LINE_LENGTH = 118
_MAX_ALTERNATIVES = 20
_HEADER = """\
# Drafted from the running cluster by `clusterspec init`. Values marked "check this" are unconfirmed.
# Commented-out values take effect once you remove the "#".
# inventories/README.md explains every key."""


class InventoryDocument:
    """Renders a draft. `refused` maps keys to validation errors, which are written as comments."""

    def __init__(self, facts: Mapping[str, Fact], refused: Mapping[str, str]) -> None:
        self._facts = facts
        self._validation_errors = {key: sanitize_comment(reason) for key, reason in refused.items()}

    def text(self) -> str:
        """Render all sections that can be discovered from a cluster."""
        lines = [_HEADER, "schema = 1", ""]
        for name, key in get_table_keys(ParsedInventory).items():
            if name in {"schema", "timeouts", "capabilities", "power"}:
                continue
            if is_table(key.hint):
                lines += self._render_table(name, key.hint, required=key.default is REQUIRED)
            elif is_list(key.hint):
                lines += self._render_table_list(name)
            elif is_named(key.hint):
                lines += self._render_named_tables(name, key.hint)
        return "\n".join(lines)

    def _render_table_list(self, name: str) -> Iterator[str]:
        """Yield the lines of a TOML array of tables, such as [[nodes]] or [[pools]]."""
        if name not in self._facts:
            yield from (f"# [[{name}]]: {self._validation_errors.get(name, 'not found')}", "")
            return
        fact = self._facts[name]
        yield f"# From {fact.source}."
        for table in cast("list[dict[str, Any]]", fact.value):
            yield f"[[{name}]]"
            yield from (f"{key} = {format_inline_toml(value)}" for key, value in table.items())
            yield ""

    def _render_named_tables(self, section: str, hint: Any) -> Iterator[str]:
        """Yield the tables of a section whose table names the user chooses, such as [services.vault]."""
        table = get_args(unwrap_type(hint))[1]
        names = [key.split(".")[1] for key in self._facts if key.startswith(f"{section}.")]
        for name in dict.fromkeys(names):
            yield from self._render_table(f"{section}.{name}", table, required=False)
        for key, advice in LOOKUP_HINTS.items():
            if key.startswith(f"{section}.") and key.count(".") == 1 and key.split(".")[1] not in names:
                yield from (f"# [{key}]: not found. Where to look: {advice}.", "")

    def _render_table(self, table_path: str, hint: Any, *, required: bool) -> list[str]:
        """Render one table. An incomplete optional table is commented out entirely."""
        table, has_facts = unwrap_type(hint), any(key.startswith(f"{table_path}.") for key in self._facts)
        if not has_facts and table_path in self._validation_errors:
            return [f"# [{table_path}]: {self._validation_errors[table_path]}", ""]
        if not has_facts and not required:
            advice = LOOKUP_HINTS.get(table_path)
            return [f"# [{table_path}]: not found. Where to look: {advice}.", ""] if advice else []
        lines, subtables, missing_keys = [f"[{table_path}]"], list[str](), list[str]()
        for name, key in get_table_keys(table).items():
            path = f"{table_path}.{name}"
            fact, is_required = self._facts.get(path), key.default is REQUIRED
            if fact is None and is_table(key.hint):
                subtables += self._render_table(path, key.hint, required=False)
                continue
            if fact:
                lines += _render_key(name, fact)
            elif is_required or path in LOOKUP_HINTS or path in self._validation_errors:
                lines.append(f"# {name} = …  # not found; {self._explain_missing(path, table)}")
            if is_required and (fact is None or fact.guess):
                missing_keys.append(path)
        lines += ["", *subtables]
        if missing_keys and not required:
            head = f"# Not complete: add {', '.join(missing_keys)}."
            return [head, *(f"# {line}".rstrip() if line and line[0] != "#" else line for line in lines)]
        return lines

    def _explain_missing(self, path: str, table: type[Any]) -> str:
        name = path.rpartition(".")[2]
        if path in self._validation_errors:
            return self._validation_errors[path]
        return LOOKUP_HINTS.get(path) or read_field_docs(table)[name]


def is_default(key: str, value: object) -> bool:
    """Return whether the value is the key's default."""
    *table_path, name = key.split(".")
    table = unwrap_type(get_type_at(tuple(table_path)))
    definition = get_table_keys(table)[name] if table_path else get_table_keys(ParsedInventory)[name]
    if definition.default is REQUIRED or definition.default is None:
        return False
    return get_type_adapter(definition.hint).dump_python(definition.default, mode="json") == value


def _render_key(name: str, fact: Fact) -> list[str]:
    """Return the TOML lines that assign a value, with a comment that says where the value was read.

    The comment goes above the assignment if one line would be too long. A guessed value is commented out.
    """
    remarks: list[str] = [fact.source] if fact.source else []
    if fact.others:
        remarks.append(f"it could also be {join_with_and(list(fact.others), _MAX_ALTERNATIVES)}")
    source = sanitize_comment("; ".join(remarks))
    if fact.needs_review:
        source = f"check this: {source}"
    line = f"{'# ' if fact.guess else ''}{name} = {format_inline_toml(fact.value)}"
    if not source:
        return [line]
    commented_line = f"{line}  # {source}"
    return [commented_line] if len(commented_line) <= _MAX_LINE_LENGTH else [f"# {source}", line]


def sanitize_comment(text: str) -> str:
    """Replace unprintable characters, so that text from the cluster cannot escape a TOML comment."""
    return "".join(character if character.isprintable() else " " for character in text)
