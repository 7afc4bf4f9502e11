"""Scenario prerequisites: the ``@needs:`` tags, checked against an inventory.

A "need" is the text after ``@needs:``. A scenario with an unmet need does not run and is reported as unsupported.

``@needs:KEY`` names a section or a key of the inventory, which must be present, and neither false nor empty:
``@needs:dns``, ``@needs:services.wiki.host``. The following special needs also exist, each with what it requires:

    conventions                 `cluster.conventions`, which enables the checks specific to the reference platform
    redundancy                  `cluster.conventions`, or `cluster.failure_domains`
    backups                     `cluster.conventions`, or `[backups]`
    product=vault               `cluster.conventions`, or `[services.vault]`
    workers=2, control-planes=3 at least this many nodes with that role
    etcd-members=3              exactly this many control-plane nodes
    pod-nodes=2                 this many workers; control-plane nodes count instead if there are no workers and
                                `cluster.conventions` is off
    worker-per-ingress-replica  as many workers as `ingress.replicas`
    talos-nodes                 `node.services = "talos"`
    etcd                        Talos, or the credentials for etcd
    reach=kubelets              the endpoint is not listed as unreachable in `out_of_reach.places`
    program=tcpdump             the program is not listed as unavailable in `out_of_reach.programs`
    application=NAME            this application is configured as an OIDC client in `[relying_parties]`
    accounts=NAME               that OIDC client, and the credential of the application's administrator
    client-secret=NAME          that OIDC client, and its client secret
    admin-group=NAME            that OIDC client, and its admin group
    roles=NAME, logout=NAME     that OIDC client, and an adapter or the key `is_admin`, or `logout`
    audience=NAME               that OIDC client, and an adapter or the key `checks_audience`
    test-account                `sign_in.account`, or an identity provider administrator who can create a user
    libsecret                   `secret-tool` is the command of the credential `sealing_key`
    logins                      a website that requires a login
    uploads                     a website with `upload_megabytes`
    git-login                   `[gitops]`, and a token, a key or a public address for its repository
    internet                    a machine on the internet to send requests from, or else the address of the VPS
    udp=internet, udp=vps       this vantage point is not reached over SSH
    route-switch                a way to remove the VPS' route: `[tailnet]`, or the capability `processes`
    ingress-pool                an address pool that is reserved for `vips.ingress`
    shared-pool                 an address pool with `auto_assign`
    without=traces              the section is absent; for a placeholder scenario about a feature that is not built yet

A tag may be placed on a feature, rule, scenario or Examples table. In an outline, ``<column>`` is replaced by the row's
value in lower case. A step that reads an omitted key raises ``LeftOut``, which also makes its scenario unsupported.
Unlike a tag, that is not known before the run, so the pins file cannot predict it.
"""

import difflib
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from functools import cache, partial
from typing import Any, get_args

from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.target.inventory.applications import Ability, get_application, get_unsupported_reason
from clusterspec.target.inventory.errors import MISSING_KEY_PREFIX, LeftOut
from clusterspec.target.inventory.grammar import (
    get_table_keys,
    get_type_at,
    is_list,
    is_named,
    is_table,
    list_keys_at,
    unwrap_type,
)
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.reach import ENDPOINT_DESCRIPTIONS
from clusterspec.target.inventory.services import ASSUMED_BACKUPS

TAG_PREFIX = "needs:"
CONVENTIONS = "conventions"
"""``@needs:conventions``: the scenario applies only to the reference platform."""
PROGRAM = "program"
"""``@needs:program=tcpdump``: preflight looks for the program; the inventory lists only missing ones."""
_COLUMN = re.compile(r"<([^<>]+)>")
_MAX_NODES = 1000
_MAX_LISTED_KEYS = 8
_DISABLED_REASONS = {
    "gitops.helm": "the cluster has no helm-controller (gitops.helm)",
    "gitops.webhook": "the Git server reports no push (gitops.webhook)",
    "gitops.writable": "the inventory allows no push (gitops.writable)",
}
"""The reason to report when each of these flags is false."""
_PRODUCTS = (
    *("cert-manager", "external-secrets", "ingress", "metallb"),
    *("metrics-server", "reloader", "sealed-secrets", "vault"),
)
_IMPLIED_NEEDS: Mapping[str, tuple[str, ...]] = {
    **dict.fromkeys(("alerts", "dashboards", "logs", "metrics", "traces"), ("reach=pods",)),
    "git-login": ("program=git", "reach=git-server"),
    "internet": ("reach=websites",),
    "probe": ("program=kubectl", "reach=pods"),
    "talos-nodes": ("program=talosctl",),
    "vips.ingress": ("reach=ingress-vip",),
}
"""The workstation prerequisites that each need implies, so that scenarios need not repeat them."""
_BROWSER = "browser"
_ANY_APPLICATION = ("the names in [relying_parties]",)
_VANTAGE_LABELS = {"internet": "the public internet", "vps": "the VPS"}

Requirement = Callable[[ParsedInventory], None]
"""A function that raises ``LeftOut`` or ``_UnmetNeed`` if the inventory does not meet a need."""


class UnknownNeed(ValueError):
    """A ``@needs:`` tag matches no inventory key or special need."""


class _UnmetNeed(Exception):
    """A need is unmet for a reason other than an omitted key."""


def parse_needs(tags: Iterable[str], row: Mapping[str, str] | None = None) -> tuple[str, ...]:
    """Return the needs among these tags, the most informative first.

    For a scenario outline, `row` holds the values of the Examples row by column name.

    Raises:
        UnknownNeed: a tag is invalid; the message suggests a correction.

    """
    values = row or {}
    expanded_tags = [f"{TAG_PREFIX}{PROGRAM}=chromium" if tag == _BROWSER else tag for tag in tags]
    templates = (tag.removeprefix(TAG_PREFIX) for tag in expanded_tags if tag.startswith(TAG_PREFIX))
    needs = {_COLUMN.sub(lambda column: values.get(column[1], column[0]).lower(), need) for need in templates}
    for need in sorted(needs):
        _build_requirement(need)
    return tuple(sorted(needs, key=_get_sort_key))


def explain_first_unmet(inventory: ParsedInventory, needs: Iterable[str]) -> str:
    """Return the reason for the first unmet need, or "" if the inventory meets them all."""
    explicit_needs = tuple(needs)
    implied_needs = [implied for need in explicit_needs for implied in _IMPLIED_NEEDS.get(need, ())]
    try:
        _require_all(inventory, *explicit_needs, *implied_needs)
    except (LeftOut, _UnmetNeed) as reason:
        return str(reason)
    return ""


def explain_all_unmet(inventory: ParsedInventory, needs: Iterable[str]) -> tuple[str, ...]:
    """Return the reasons for all unmet needs, including implied ones."""
    all_needs = (expanded for need in needs for expanded in (need, *_IMPLIED_NEEDS.get(need, ())))
    reasons = [explain_first_unmet(inventory, [need]) for need in all_needs]
    return tuple(dict.fromkeys(filter(None, reasons)))


def explain_missing_capability(capabilities: Collection[str], required: Iterable[str]) -> str:
    """Return a message about the first capability that the target lacks, or "" if it has them all."""
    for capability in required:
        if capability not in capabilities:
            return f"this target does not allow: {capability}"
    return ""


def count_reasons(reasons: Iterable[str]) -> list[tuple[str, int]]:
    """Count the reasons for unsupported scenarios, merging all omitted keys into one reason."""
    counts = Counter(reasons)
    left_out = [reason for reason, _ in counts.most_common() if reason.startswith(MISSING_KEY_PREFIX)]
    if len(left_out) > 1:
        names = [reason.removeprefix(MISSING_KEY_PREFIX).removesuffix(".") for reason in left_out]
        more = f" and {len(names) - _MAX_LISTED_KEYS} more" if len(names) > _MAX_LISTED_KEYS else ""
        merged_reason = f"{MISSING_KEY_PREFIX}{', '.join(names[:_MAX_LISTED_KEYS])}{more}."
        counts[merged_reason] = sum(counts.pop(reason) for reason in left_out)
    return counts.most_common()


def _get_sort_key(need: str) -> tuple[int, int, str]:
    """Sort key: conventions, applications in table order, sections, keys, then special needs."""
    name, equals, _ = need.partition("=")
    if need == CONVENTIONS:
        return -1, 0, need
    if equals and PREREQUISITES_WITH_VALUE[name].values is _ANY_APPLICATION:
        return 0, list(PREREQUISITES_WITH_VALUE).index(name), need
    if equals or name in NAMED_PREREQUISITES:
        return 2, need.count("."), need
    return 1, need.count("."), need


@cache
def _build_requirement(need: str) -> Requirement:
    name, equals, value = need.partition("=")
    if name in PREREQUISITES_WITH_VALUE:
        kind = PREREQUISITES_WITH_VALUE[name]
        if not kind.accepts(value):
            raise UnknownNeed(
                f"the tag @{TAG_PREFIX}{need} is not known; {name}= is followed by {kind.allowed}"
            )
        return partial(kind.require, value)
    if not equals and name in NAMED_PREREQUISITES:
        return NAMED_PREREQUISITES[name]
    key_path = tuple(need.split("."))
    _validate_key_path(need, key_path)
    return partial(_require_key, key_path)


def _validate_key_path(need: str, key_path: tuple[str, ...]) -> None:
    """Raise UnknownNeed unless an inventory can have this key."""
    type_hint: Any = ParsedInventory
    for depth, name in enumerate(key_path):
        if type_hint is Any:  # below [extra]
            return
        allowed_names = list_keys_at(key_path[:depth]) if is_table(type_hint) or is_named(type_hint) else []
        is_free_name = is_named(type_hint) and not allowed_names and re.fullmatch(r"[\w-]+", name)
        if not is_free_name and name not in allowed_names:
            advice = _suggest_key(key_path[:depth], name, allowed_names)
            raise UnknownNeed(f"the tag @{TAG_PREFIX}{need} is not known; {advice}")
        type_hint = get_type_at(key_path[: depth + 1])


def _suggest_key(parent_path: tuple[str, ...], name: str, allowed_names: list[str]) -> str:
    if not parent_path:
        with_value = [f"{prefix}=…" for prefix in PREREQUISITES_WITH_VALUE]
        allowed_names = [*allowed_names, *NAMED_PREREQUISITES, *with_value]
    if matches := difflib.get_close_matches(name, allowed_names, n=1):
        return f"did you mean @{TAG_PREFIX}{'.'.join((*parent_path, *matches))}?"
    parent = ".".join(parent_path) or f"@{TAG_PREFIX}"
    if allowed_names:
        return f"{parent} is followed by one of {', '.join(allowed_names)}"
    return f"{parent} has no such key"


def _require_key(key_path: tuple[str, ...], inventory: ParsedInventory) -> None:
    value: Any = inventory
    type_hint: Any = ParsedInventory
    for depth, name in enumerate(key_path, 1):
        path = ".".join(key_path[:depth])
        if type_hint is Any:
            value = mapping_or_empty(value).get(name)
        elif is_named(type_hint):
            value, type_hint = value.get(name), get_args(unwrap_type(type_hint))[1]
        else:
            value, type_hint = getattr(value, name), get_table_keys(unwrap_type(type_hint))[name].hint
        if value is False:
            raise _UnmetNeed(_DISABLED_REASONS.get(path, f"{path} is false in the inventory"))
        # Of an empty section, report the missing entry: "[services.wiki]" rather than "[services]".
        names_an_entry = is_named(type_hint) and depth < len(key_path)
        if _is_empty(value, type_hint) and not names_an_entry:
            raise LeftOut(_format_key(key_path[:depth], type_hint))


def _is_empty(value: Any, type_hint: Any) -> bool:
    if value is not None and is_table(type_hint):
        return all(getattr(value, name) is None for name in get_table_keys(unwrap_type(type_hint)))
    return value in (None, (), {})


def _format_key(key_path: tuple[str, ...], type_hint: Any) -> str:
    """Format a key path in TOML notation."""
    path = ".".join(key_path)
    if is_table(type_hint) or is_named(type_hint):
        return f"[{path}]"
    if is_list(type_hint) and is_table(get_args(unwrap_type(type_hint))[0]):
        return f"[[{path}]]"
    return f"{key_path[-1]} in [{'.'.join(key_path[:-1])}]" if key_path[2:] else path


def _require_all(inventory: ParsedInventory, *needs: str) -> None:
    for need in needs:
        _build_requirement(need)(inventory)


def _require_backups(inventory: ParsedInventory) -> None:
    """Require `[backups]`, except on the reference platform, where the default CronJob names apply."""
    if inventory.backups is ASSUMED_BACKUPS and not inventory.conventions:
        raise LeftOut("[backups]")


def _require_conventions(inventory: ParsedInventory) -> None:
    if not inventory.conventions:
        raise _UnmetNeed(
            "it is a convention (a platform-specific check) that is not enabled (cluster.conventions)"
        )


def _require_etcd(inventory: ParsedInventory) -> None:
    _require_all(inventory, "control-planes=1")
    _require_all(inventory, "reach=etcd" if inventory.etcd_credentials else "program=talosctl")


def _require_libsecret(inventory: ParsedInventory) -> None:
    _require_all(inventory, "credentials.sealing_key")
    program, *_ = inventory.credentials["sealing_key"].command or ("",)
    if program.rpartition("/")[2] != "secret-tool":
        raise _UnmetNeed("credentials.sealing_key is not read by secret-tool")


def _require_git_login(inventory: ParsedInventory) -> None:
    _require_all(inventory, "gitops", "gitops.branch")
    public = inventory.gitops is not None and (inventory.gitops.url or "").startswith("http")
    if "git-token" not in inventory.credentials and not public:
        _require_all(inventory, "credentials.git-key", "credentials.git-known-hosts")


def _require_test_account(inventory: ParsedInventory) -> None:
    """Require a test account, or identity provider credentials that can create one."""
    unmet_reason = explain_first_unmet(
        inventory, ["identity", "acme", "credentials.identity-admin", "relying_parties"]
    )
    if unmet_reason and explain_first_unmet(inventory, ["sign_in.account"]):
        raise LeftOut(
            f"sign_in.account (nor {unmet_reason.removeprefix(MISSING_KEY_PREFIX)} to create a user)"
        )


def _require_redundancy(inventory: ParsedInventory) -> None:
    """Make redundancy opt-in: many clusters deliberately keep all replicas on one node."""
    if not inventory.cluster.failure_domains:
        _require_conventions(inventory)


def _require_route_switch(inventory: ParsedInventory) -> None:
    """Require a way to remove the VPS route: the lab's network namespace, or the Tailscale client."""
    if not inventory.capabilities.processes:
        _require_all(inventory, "tailnet", "vantages.vps.tailnet_address", "routes")


def _require_talos_nodes(inventory: ParsedInventory) -> None:
    if inventory.node.services != "talos":
        raise _UnmetNeed("the nodes do not run Talos (node.services)")


def _require_worker_per_replica(inventory: ParsedInventory) -> None:
    _require_all(inventory, "ingress", f"workers={inventory.ingress.replicas if inventory.ingress else 1}")


def _require_internet(inventory: ParsedInventory) -> None:
    """Require a machine on the internet to send requests from, or else the address of the VPS."""
    if "internet" not in inventory.vantages:
        inventory.address_of("vps")  # Raises LeftOut if it is not set.


def _require_property(name: str, inventory: ParsedInventory) -> None:
    """Read a property of the inventory, which raises LeftOut with the missing key if it has no value."""
    getattr(inventory, name)


NAMED_PREREQUISITES: Mapping[str, Requirement] = {
    "backups": _require_backups,
    CONVENTIONS: _require_conventions,
    "etcd": _require_etcd,
    "git-login": _require_git_login,
    "internet": _require_internet,
    "ingress-pool": partial(_require_property, "ingress_pool"),
    "libsecret": _require_libsecret,
    "logins": partial(_require_property, "logins"),
    "redundancy": _require_redundancy,
    "route-switch": _require_route_switch,
    "shared-pool": partial(_require_property, "auto_assigned"),
    "talos-nodes": _require_talos_nodes,
    "test-account": _require_test_account,
    "uploads": partial(_require_property, "uploads"),
    "worker-per-ingress-replica": _require_worker_per_replica,
}
"""The requirement of each special need that takes no value, by the name of the need."""


@dataclass(frozen=True, slots=True)
class WithValue:
    """A need such as ``workers=2``. `values` lists the allowed values; None means a node count."""

    require: Callable[[str, ParsedInventory], None]
    values: Collection[str] | None = None

    @property
    def allowed(self) -> str:
        """The allowed values, formatted for an error message."""
        return f"one of {', '.join(self.values)}" if self.values else f"a number from 1 to {_MAX_NODES}"

    def accepts(self, value: str) -> bool:
        """Return whether the value is allowed for this need."""
        if self.values is None:
            return re.fullmatch(r"[1-9][0-9]{0,3}", value) is not None and int(value) <= _MAX_NODES
        if self.values is _ANY_APPLICATION:
            return re.fullmatch(r"[a-z][a-z0-9-]*", value) is not None
        return value in self.values


def _require_workers(minimum: str, inventory: ParsedInventory) -> None:
    inventory.workers.require_at_least(int(minimum))


def _require_control_planes(minimum: str, inventory: ParsedInventory) -> None:
    inventory.controlplanes.require_at_least(int(minimum))


def _require_pod_nodes(minimum: str, inventory: ParsedInventory) -> None:
    inventory.pod_nodes.require_at_least(int(minimum))


def _require_etcd_members(number: str, inventory: ParsedInventory) -> None:
    inventory.controlplanes.require_exactly(int(number))


def _require_application(name: str, inventory: ParsedInventory, ability: Ability = "login") -> None:
    if reason := get_unsupported_reason(name, inventory, ability):
        raise _UnmetNeed(reason)


def _require_accounts(name: str, inventory: ParsedInventory) -> None:
    _require_application(name, inventory)
    _require_all(inventory, f"relying_parties.{name}.username_claim")
    if credential := get_application(inventory, name).credential:
        _require_all(inventory, f"credentials.{credential}")


def _require_product(name: str, inventory: ParsedInventory) -> None:
    """Require the service's table, except on the reference platform, which must have every product."""
    if not inventory.conventions:
        _require_all(inventory, f"services.{name}")


def _require_program(name: str, inventory: ParsedInventory) -> None:
    """Require a program. Chromium also needs certutil to trust a private CA."""
    required_programs = {name, "certutil"} if name == "chromium" and _has_private_roots(inventory) else {name}
    for program in inventory.out_of_reach.programs:
        if program in required_programs:
            raise _UnmetNeed(f"the workstation cannot run {program} (out_of_reach.programs)")


def _has_private_roots(inventory: ParsedInventory) -> bool:
    has_acme_roots = not explain_first_unmet(inventory, ["acme"]) and inventory.public_roots is not None
    return has_acme_roots or inventory.cluster.ca_file is not None


def _require_reachable(name: str, inventory: ParsedInventory) -> None:
    for endpoint in inventory.out_of_reach.places:
        if endpoint == name:
            raise _UnmetNeed(
                f"the workstation does not reach {ENDPOINT_DESCRIPTIONS[endpoint]} (out_of_reach.places)"
            )


def _require_udp(vantage_name: str, inventory: ParsedInventory) -> None:
    """Reject an SSH vantage point, because SSH forwards only TCP."""
    if any(name == vantage_name and vantage.kind == "ssh" for name, vantage in inventory.vantages.items()):
        raise _UnmetNeed(f"{_VANTAGE_LABELS[vantage_name]} can send DNS queries over TCP only")


def _require_absent(section: str, inventory: ParsedInventory) -> None:
    if not explain_first_unmet(inventory, [section]):
        raise _UnmetNeed(
            f"the inventory has [{section}], and this scenario applies only without that section"
        )


PREREQUISITES_WITH_VALUE: Mapping[str, WithValue] = {
    "admin-group": WithValue(partial(_require_application, ability="admin_group"), _ANY_APPLICATION),
    "application": WithValue(_require_application, _ANY_APPLICATION),
    "client-secret": WithValue(partial(_require_application, ability="client"), _ANY_APPLICATION),
    "accounts": WithValue(_require_accounts, _ANY_APPLICATION),
    "roles": WithValue(partial(_require_application, ability="is_admin"), _ANY_APPLICATION),
    "logout": WithValue(partial(_require_application, ability="logout"), _ANY_APPLICATION),
    "audience": WithValue(partial(_require_application, ability="checks_audience"), _ANY_APPLICATION),
    "workers": WithValue(_require_workers),
    "control-planes": WithValue(_require_control_planes),
    "etcd-members": WithValue(_require_etcd_members),
    "product": WithValue(_require_product, _PRODUCTS),
    "udp": WithValue(_require_udp, tuple(_VANTAGE_LABELS)),
    "without": WithValue(_require_absent, ("traces",)),
    "pod-nodes": WithValue(_require_pod_nodes),
    "reach": WithValue(_require_reachable, ENDPOINT_DESCRIPTIONS),
    PROGRAM: WithValue(
        _require_program,
        ("chromium", "git", "ip", "kubectl", "talosctl", "tcpdump", "testssl", "zonemaster-cli"),
    ),
}
