"""Render a draft as TOML in schema order. Missing values become comments that say where to find them."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any, cast, get_args

from clusterspec.discovery.fact import Fact
from clusterspec.inventory import Inventory
from clusterspec.inventory.grammar import REQUIRED, adapter, bare, hint_at, is_list, is_named, is_table, keys
from clusterspec.inventory.reference import explained
from clusterspec.text import listed

PLACES: Mapping[str, str] = {
    "cluster.domain": "the zone of your host names",
    "node.services": "only Talos and the lab have it",
    "talos": "on Talos, `talosctl version` and `talosctl get extensions`",
    "vips": "the addresses of the API, the ingress controller and the DNS server, if they are virtual ones",
    "routes": "the route that the cluster advertises on a tailnet, if it has one",
    "cluster.gateway": "the default route of a node; --talosconfig finds it",
    "node.resolvers": "the nodes' DNS resolvers; --talosconfig or --repository finds them",
    "vantages.vps.kind": "--ssh=USER@HOST finds it",
    "vantages.vps": "the VPS in front of the cluster; --ssh=USER@HOST finds it",
    "vantages.internet": "any machine with ssh outside your network, but not the VPS",
    "vps": "--ssh=USER@HOST finds it",
    "acme.production.roots": "needed if the CA is private",
    "acme.staging.roots": "needed to verify certificates of the staging environment",
    "dns.parent_server": "one of the name servers of the parent zone",
    "registry.mirrored": "the registry mirrors of the nodes; --talosconfig or --repository finds them",
    "registry.unseen": "small images with BusyBox that the registry has not cached yet",
    "identity.foreign_audience": "an optional scope of the identity provider",
    "storage": "the cluster has no default StorageClass, or several",
    "probe": "install its DaemonSet: the manifest is in inventories/README.md",
    "repository": "--repository=DIR",
    "vips.api": "the address in the kubeconfig is not a VIP",
}
"""Hints for values that were not discovered. Keys without a hint use their reference description."""
_LONGEST = 118
_MOST_OTHERS = 20
_HEAD = """\
# Drafted from the running cluster by `clusterspec init`. Values marked "check this" are unconfirmed.
# Commented-out values take effect once you remove the "#".
# inventories/README.md explains every key."""


class Document:
    """Renders a draft. `refused` maps keys to validation errors, which are written as comments."""

    def __init__(self, facts: Mapping[str, Fact], refused: Mapping[str, str]) -> None:
        self._facts = facts
        self._refused = {key: one_line(why) for key, why in refused.items()}

    def text(self) -> str:
        """Render all sections that can be discovered from a cluster."""
        lines = [_HEAD, "schema = 1", ""]
        for name, key in keys(Inventory).items():
            if name in {"schema", "patience", "capabilities", "power"}:
                continue
            if is_table(key.hint):
                lines += self._table(name, key.hint, required=key.default is REQUIRED)
            elif is_list(key.hint):
                lines += self._tables(name)
            elif is_named(key.hint):
                lines += self._named(name, key.hint)
        return "\n".join(lines)

    def _tables(self, name: str) -> Iterator[str]:
        """Yield a list of tables: the nodes, the pools."""
        if name not in self._facts:
            yield from (f"# [[{name}]]: {self._refused.get(name, 'not found')}", "")
            return
        fact = self._facts[name]
        yield f"# From {fact.source}."
        for table in cast("list[dict[str, Any]]", fact.value):
            yield f"[[{name}]]"
            yield from (f"{key} = {inline(value)}" for key, value in table.items())
            yield ""

    def _named(self, section: str, hint: Any) -> Iterator[str]:
        """Yield the tables of a section with free names, such as [services.vault]."""
        table = get_args(bare(hint))[1]
        names = [key.split(".")[1] for key in self._facts if key.startswith(f"{section}.")]
        for name in dict.fromkeys(names):
            yield from self._table(f"{section}.{name}", table, required=False)
        for key, where in PLACES.items():
            if key.startswith(f"{section}.") and key.count(".") == 1 and key.split(".")[1] not in names:
                yield from (f"# [{key}]: not found. Where to look: {where}.", "")

    def _table(self, place: str, hint: Any, *, required: bool) -> list[str]:
        """Render one table. An incomplete optional table is commented out entirely."""
        table, known = bare(hint), any(key.startswith(f"{place}.") for key in self._facts)
        if not known and place in self._refused:
            return [f"# [{place}]: {self._refused[place]}", ""]
        if not known and not required:
            where = PLACES.get(place)
            return [f"# [{place}]: not found. Where to look: {where}.", ""] if where else []
        lines, inner, lacking = [f"[{place}]"], list[str](), list[str]()
        for name, key in keys(table).items():
            path = f"{place}.{name}"
            if is_table(key.hint) and path not in self._facts:
                inner += self._table(path, key.hint, required=False)
            elif path in self._facts:
                lines += _line(name, self._facts[path])
                lacking += [path] if self._facts[path].guess and key.default is REQUIRED else []
            elif key.default is REQUIRED:
                lacking.append(path)
                lines.append(f"# {name} = …  # not found; {self._where(path, table)}")
            elif path in PLACES or path in self._refused:
                lines.append(f"# {name} = …  # not found; {self._where(path, table)}")
        lines += ["", *inner]
        if lacking and not required:
            head = f"# Not complete: add {', '.join(lacking)}."
            return [head, *(f"# {line}".rstrip() if line and line[0] != "#" else line for line in lines)]
        return lines

    def _where(self, path: str, table: type[Any]) -> str:
        name = path.rpartition(".")[2]
        if path in self._refused:
            return self._refused[path]
        return PLACES.get(path) or explained(table)[name]


def is_default(key: str, value: object) -> bool:
    """Return whether the value is the key's default."""
    *place, name = key.split(".")
    table = bare(hint_at(tuple(place)))
    known = keys(table)[name] if place else keys(Inventory)[name]
    if known.default is REQUIRED or known.default is None:
        return False
    return adapter(known.hint).dump_python(known.default, mode="json") == value


def _line(name: str, fact: Fact) -> list[str]:
    """Return a key with its value and its source; a long line gets the source above it. A guess is a comment."""
    said = (fact.source, f"it could also be {listed(list(fact.others), _MOST_OTHERS)}" if fact.others else "")
    source = f"{'check this: ' if fact.is_to_check else ''}{one_line('; '.join(filter(None, said)))}"
    line = f"{'# ' if fact.guess else ''}{name} = {inline(fact.value)}"
    if not source:
        return [line]
    whole = f"{line}  # {source}"
    return [whole] if len(whole) <= _LONGEST else [f"# {source}", line]


def one_line(text: str) -> str:
    """Replace unprintable characters, so that text from the cluster cannot escape a TOML comment."""
    return "".join(each if each.isprintable() else " " for each in text)


def inline(value: object) -> str:
    """Return a value as TOML in one line."""
    if isinstance(value, dict):
        items = cast("dict[str, object]", value).items()
        return f"{{ {', '.join(f'{key} = {inline(each)}' for key, each in items)} }}"
    if isinstance(value, list):
        return f"[{', '.join(map(inline, cast('list[object]', value)))}]"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")  # TOML allows no DEL
