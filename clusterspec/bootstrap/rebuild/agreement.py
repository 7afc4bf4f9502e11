"""Saves a rebuild plan (the agreement) and ties the user's confirmation to its exact content.

The agreement is stored next to the rebuild's journal.
"""

import hashlib
import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from clusterspec.bootstrap.rebuild import commands, gate, recoverability, sentinels, shell
from clusterspec.bootstrap.rebuild.gate import Deletion
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.bootstrap.rebuild.states import Layer
from clusterspec.bootstrap.rebuild.tool import seal_plan
from clusterspec.core.state.formats import Format
from clusterspec.target.consent import OPTION, PLAN_OPTION
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import Refusal, UserError, reject_unreadable_files
from clusterspec.target.rebuild_journal import AGREEMENT_FILE, Journal

FORMAT = Format("agreement", indented=True)
ObstacleFinder = Callable[[Path], Sequence[str]]
"""Finds problems in a checkout's files that would make its rebuild fail."""
HEADINGS = {
    "destroy": "the destroy:",
    "needs": "dependencies of the rebuild and their locations:",
    "volumes": "the data of these volumes is lost, unless you restore it:",
    "inline_volumes": "this data outside PVCs is lost too, if the destroy removes its node or its server:",
    "backups": "their backups, which only help if they are stored outside this cluster:",
    "unread_secrets": "NOT CHECKED: whether the cluster still has the passwords of these backups:",
    "without_backup": "these have NO BACKUP; by agreeing you accept that they are lost:",
    "restore_needs": "a restore needs the following, and the rebuild REMOVES them; keep a copy or a fallback:",
    "procedure": "the procedure:",
    "obstacles": "based on the repository's files, the build is LIKELY TO FAIL:",
}
"""Headings of an agreement's sections besides the layers. Agreements from earlier releases lack these sections."""
_LOSS_BY_DATASTORE = {"etcd": "etcd: every object that is not in Git", "vault": "Vault: every secret in it"}


@dataclass(frozen=True, slots=True)
class RebuildPlan:
    """A rebuild plan that the user reviews and confirms.

    Attributes:
        digest: The SHA-256 of the agreement file. The user confirms the plan by passing this value.
        content: The cluster's name and identity, the Git commit, the fingerprints of the persistent layers, the
            expected data loss, the problems found in the checkout, and each ephemeral layer's state hash, plan hash
            and deletions. A rebuild with the user's own destroy command has no layers, and has the entries
            described in `terms.RebuildTerms` as well.

    """

    digest: str
    content: Mapping[str, Any]

    @property
    def only_builds(self) -> bool:
        """Whether the cluster was already destroyed when the plan was made."""
        return self.content.get("only_builds", False)

    def deletions(self, layer: Layer) -> frozenset[Deletion]:
        """Return the confirmed deletions of a layer."""
        return frozenset(Deletion(*deletion) for deletion in self.content["layers"][layer.name]["deletes"])

    def __str__(self) -> str:
        lines = ["the ephemeral layers are empty: nothing is deleted"] if self.only_builds else []
        for name, layer in () if self.only_builds else self.content["layers"].items():
            count = len(layer["deletes"])
            lines.append(f"{name}: {count} {'resource is' if count == 1 else 'resources are'} deleted")
            lines += [f"  {address}" for address, _ in layer["deletes"]]
            lines += [f"  not covered: {entry}" for entry in layer["uncovered"]]
            if layer.get("refresh"):
                lines.append("  its data sources are read again before the destroy")
        for key, heading in HEADINGS.items():
            if entries := self.content.get(key):
                lines += [heading, *(f"  {_LOSS_BY_DATASTORE.get(entry, entry)}" for entry in entries)]
        if untested_kinds := ", ".join(self.content["untested"]):
            lines.append(f"no sentinel (test data) checks that these survive the rebuild: {untested_kinds}")
        return "\n".join(lines)


def plan_file(journal: Journal, layer: Layer) -> Path:
    """The saved plan of a layer."""
    return journal.folder / f"{layer.name}.tfplan"


def propose_plan(site: RebuildContext, identity: str, obstacles: ObstacleFinder | None = None) -> RebuildPlan:
    """Create and validate a destroy plan for every ephemeral layer, and save the plans with the known risks.

    Raises:
        UserError: a plan is refused, or no plan deletes one of the inventory's machines.

    """
    journal, persistent_layers = Journal.new(site.name), site.verify_persistent_layers()
    layers, plans = _plan_layers(site, journal)
    if site.rebuild.machines and (undeleted_machines := gate.missing_machines(plans, site.rebuild.machines)):
        raise UserError(
            f"no plan deletes the machines {', '.join(undeleted_machines)}, which the inventory names",
            "correct rebuild.machines, or import the machines into their layer",
        )
    site.verify_persistent_layers(persistent_layers)
    content = {
        **_describe_build(site, identity, persistent_layers, obstacles),
        "layers": layers,
        "untested": sentinels.list_untested_kinds(site.rebuild),
        **recoverability.assess(site.inventory, secrets=site.secrets),
    }
    return save_agreement(journal, content)


def propose_build(site: RebuildContext, obstacles: ObstacleFinder | None = None) -> RebuildPlan:
    """Save the plan for a cluster whose ephemeral layers are already empty. It runs no Terraform command."""
    journal = Journal.new(site.name)
    content: dict[str, Any] = {
        **_describe_build(site, site.inventory.cluster.identity, site.verify_persistent_layers(), obstacles),
        "layers": {
            layer.name: {"state": layer.state().digest, "plan": "", "deletes": [], "uncovered": []}
            for layer in site.ephemeral_layers
        },
        "untested": [],
        "only_builds": True,
        # Without a Terraform plan, nothing else would distinguish the hash from that of an earlier build.
        "journal": journal.folder.name,
    }
    return save_agreement(journal, content)


def _describe_build(
    site: RebuildContext, identity: str | None, kept: Mapping[str, object], obstacles: ObstacleFinder | None
) -> dict[str, Any]:
    return {
        "cluster": site.name,
        "identity": identity,
        "commit": site.checkout.require_pushed_commit(),
        "kept": kept,
        "procedure": shell.describe_procedure(site.rebuild, site.tool.environment),
        "obstacles": list(obstacles(site.checkout.root)) if obstacles else [],
    }


def renew_plan(site: RebuildContext, journal: Journal) -> RebuildPlan:
    """Replace a rebuild's agreement with a plan for the remaining resources. Raises as `propose_plan`."""
    layers, _ = _plan_layers(site, journal)
    # The user has already confirmed the sections about the old cluster.
    previous_content = {
        key: value for key, value in load_agreement(journal).content.items() if key not in HEADINGS
    }
    for name, layer in layers.items():
        layer["refresh"] |= previous_content["layers"].get(name, {}).get("refresh", False)
    return save_agreement(journal, {**previous_content, "layers": layers})


def require_unchanged(site: RebuildContext, agreed: RebuildPlan) -> None:
    """Raise Refusal if the rebuild would lose more data or build another commit than the user confirmed."""
    changes = [
        f"the state of {layer.name} has changed"
        for layer in site.ephemeral_layers
        if layer.state().digest != agreed.content["layers"][layer.name]["state"]
    ]
    if site.checkout.require_pushed_commit() != agreed.content["commit"]:
        changes.append("the repository has changed")
    if not site.is_destroyed:
        changes += _find_new_losses(site, agreed)
    if changes:
        raise Refusal(f"{', and '.join(changes)} since the plan was made", f"leave out {PLAN_OPTION}")


def _find_new_losses(site: RebuildContext, agreed: RebuildPlan) -> Iterator[str]:
    assessment = recoverability.assess(site.inventory, secrets=site.secrets)
    messages = {"volumes": "the volume {} is new", "without_backup": "{} has lost its backup"}
    for key, message in messages.items():
        if key in agreed.content:
            yield from (message.format(name) for name in assessment[key] if name not in agreed.content[key])
    yield from recoverability.find_regressions(agreed.content, assessment)


def _plan_layers(site: RebuildContext, journal: Journal) -> tuple[dict[str, Any], list[Mapping[str, Any]]]:
    """Return each layer's agreement entry and its plan. Planning without a refresh has no side effects."""
    layers: dict[str, Any] = {}
    plans: list[Mapping[str, Any]] = []
    for layer in site.ephemeral_layers:
        state, file = layer.state(), plan_file(journal, layer)
        with site.guard_tool(journal if journal.applied else None) as tool:
            tool.plan_destroy(layer, file)
        with seal_plan(file) as plan:
            plan_json = site.tool.show(layer, plan)
            deletions = gate.validate_destroy_plan(plan_json, site.rules(layer))
            digest = plan.digest
        if layer.state() != state:
            raise UserError(
                f"the state of {layer.name} changed while the destroy plan was being created", "try again"
            )
        plans.append(plan_json)
        layers[layer.name] = {
            "state": state.digest,
            "plan": digest,
            "deletes": [[deletion.address, deletion.id] for deletion in deletions],
            "uncovered": list(gate.list_unchecked_commands(plan_json)),
            "refresh": layer.refreshes,
        }
    return layers, plans


def save_agreement(journal: Journal, content: Mapping[str, Any]) -> RebuildPlan:
    """Store an agreement, in place of any that the journal has."""
    data = FORMAT.write(journal.folder / AGREEMENT_FILE, content)
    journal.write("planned")
    return RebuildPlan(hashlib.sha256(data).hexdigest(), content)


def load_agreement(journal: Journal) -> RebuildPlan:
    """Return the agreement of a rebuild that has begun."""
    data = (journal.folder / AGREEMENT_FILE).read_bytes()
    return RebuildPlan(
        hashlib.sha256(data).hexdigest(), _parse_content(journal.folder / AGREEMENT_FILE, data)
    )


def _parse_content(file: Path, data: bytes) -> Mapping[str, Any]:
    """Parse bytes that were already read, so that the content matches the digest."""
    with reject_unreadable_files():
        return FORMAT.current(json.loads(data), file)


def find(site: RebuildContext, digest: str) -> tuple[Journal, RebuildPlan]:
    """Return the saved plan with this SHA-256, and its journal.

    Raises Refusal if there is none, or if the inventory now has another cluster name, other layers or other commands.
    `cluster.identity` may name the cluster that the plan destroys, or the replacement that its rebuild created.
    """
    for journal in reversed(Journal.all(site.name)):
        file = journal.folder / AGREEMENT_FILE
        data = file.read_bytes() if file.exists() else b""
        if data and hashlib.sha256(data).hexdigest() == digest:
            content = _parse_content(file, data)
            rebuilt_identity = (journal.last("built") or content)["identity"]
            if content["cluster"] != site.name:
                break
            if site.inventory.cluster.identity not in {content["identity"], rebuilt_identity}:
                break
            if set(content["layers"]) != {layer.name for layer in site.ephemeral_layers}:
                break
            if site.by_commands and content["commands"] != commands.hash_settings(site, content["salt"]):
                raise Refusal(
                    "[rebuild] or its commands have changed since the plan was made",
                    f"leave out {PLAN_OPTION}, and read the new plan",
                )
            return journal, RebuildPlan(digest, content)
    raise Refusal(
        f"{PLAN_OPTION} names no plan of {site.name}", f"leave out {PLAN_OPTION}, and read the new plan"
    )


def resolve_current_identity(inventory: ParsedInventory) -> str | None:
    """Return the cluster's current identity: the pinned identity, followed through all later rebuilds."""
    identity = inventory.cluster.identity
    for journal in Journal.all(inventory.cluster.name):
        built, file = journal.last("built"), journal.folder / AGREEMENT_FILE
        if built and file.exists():
            content = _parse_content(file, file.read_bytes())
            identity = built["identity"] if content["identity"] == identity else identity
    return identity


def request_confirmation(site: RebuildContext, agreement: RebuildPlan) -> UserError:
    """Build the Refusal that ends a planning run. It shows the plan and how to confirm it."""
    verb = "built" if agreement.only_builds else "destroyed"
    return Refusal(
        f"nothing was {verb} yet. This is the plan for {site.name}:\n{agreement}",
        f"to agree, add {OPTION}={site.name} {PLAN_OPTION}={agreement.digest}",
    )
