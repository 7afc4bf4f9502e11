"""The terms that a user confirms for a two-command rebuild: the cluster, the commands, and the data to be lost.

The terms are saved as a `RebuildPlan`, and are compared with the live cluster again just before the destroy.
"""

import hashlib
import json
import secrets
from collections.abc import Mapping, Sequence
from typing import Any

from clusterspec.bootstrap.rebuild import (
    agreement,
    arrival,
    backends,
    commands,
    dependencies,
    recoverability,
    sentinels,
    shell,
    teardown,
)
from clusterspec.bootstrap.rebuild.agreement import HEADINGS, RebuildPlan
from clusterspec.bootstrap.rebuild.backends import Backend
from clusterspec.bootstrap.rebuild.site import RebuildContext
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.consent import PLAN_OPTION
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.rebuild_journal import Journal

RebuildTerms = Mapping[str, Any]
"""The content of an agreement.

"destroys" says whether the destroy command may run. "commands" and "states" are salted hashes of the command
settings and of the Terraform backends. "uids" maps each PVC to its UID. "saved" lists the data that has a backup
outside the cluster. "nodes" is the number of nodes. "delivered" lists the Flux and Argo CD resources that are
ready. "kept" and "layers" describe Terraform layers, so they are empty in a two-command rebuild.
"""


def collect_terms(site: RebuildContext, identity: str, salt: str = "") -> RebuildTerms:
    """Return the terms on which the running cluster may be destroyed. Raises UserError with every reason against it."""
    salt, rebuild = salt or secrets.token_hex(16), site.rebuild
    states = backends.find_backends(rebuild, site.tool.environment)
    try:
        snapshot = recoverability.take_snapshot(site.inventory, site.secrets)
        rebuild_dependencies = dependencies.find_dependencies(site, snapshot, states)
    except CannotObserve as error:
        raise UserError(
            str(error),
            "restore read access to the Kubernetes API, so that the cluster's resources can be listed",
        ) from error
    if reasons := [*dependencies.find_problems(site, rebuild_dependencies)]:
        raise Refusal(reasons[0].says, "\n".join([reasons[0].change, *map(str, reasons[1:])]))
    pvcs = snapshot.of("PersistentVolumeClaim")
    return {
        **_describe_commands(site, salt),
        "cluster": site.name,
        "identity": identity,
        "commit": site.checkout.require_pushed_commit(),
        "kept": {},
        "layers": {},
        "destroys": True,
        "destroy": [
            (
                f"`{rebuild.format_command(rebuild.destroy or ())}` runs once in {site.checkout.root}, for "
                f"the cluster {identity}"
            ),
            "NOT CHECKED: which resources the destroy command deletes; it provides no plan",
        ],
        "needs": [
            *dependencies.describe_dependencies(rebuild_dependencies),
            "NOT CHECKED: other dependencies of the commands, such as another tool's state",
        ],
        "states": _fingerprint(states, salt),
        **recoverability.assess(site.inventory, snapshot),
        "uids": {
            f"{ref.namespace}/{ref.name}": get_mapping(item, "metadata").get("uid")
            for ref, item in pvcs.items()
        },
        "nodes": len(snapshot.of("Node")),
        "delivered": arrival.list_ready_resources(snapshot.objects.values()),
    }


def without_destroy(site: RebuildContext, journal: Journal) -> RebuildTerms:
    """Return the terms for resuming a rebuild whose old cluster no longer exists."""
    previous_terms = {
        key: value for key, value in agreement.load_agreement(journal).content.items() if key not in HEADINGS
    }
    notes = ["the destroy command is NOT RUN AGAIN"]
    if not journal.begun("procedure") and (reason := teardown.describe_failure(journal)):
        notes += [reason, "the old cluster does not respond; finish its destroy by hand BEFORE you agree"]
    return {
        **previous_terms,
        **_describe_commands(site, secrets.token_hex(16)),
        "destroys": False,
        "destroy": notes,
    }


def require_unchanged(agreed: RebuildPlan, present: RebuildTerms) -> None:
    """Raise Refusal if the rebuild would destroy or build something else, or lose more data, than was confirmed."""
    confirmed = agreed.content
    labels = {
        "identity": "the cluster",
        "commit": "the repository",
        "states": "a Terraform backend or workspace",
    }
    changes = [f"{label} has changed" for key, label in labels.items() if confirmed[key] != present[key]]
    changes += [
        f"the volume {name} is new"
        for name in present["volumes"]
        if name not in confirmed["volumes"] or confirmed["uids"].get(name) != present["uids"].get(name)
    ]
    newly_unprotected = set(present["without_backup"]) - set(confirmed["without_backup"])
    changes += [f"{name} has lost its backup" for name in sorted(newly_unprotected)]
    changes += recoverability.find_regressions(confirmed, present)
    if changes:
        raise Refusal(f"{', and '.join(changes)} since the plan was made", f"leave out {PLAN_OPTION}")


def _describe_commands(site: RebuildContext, salt: str) -> dict[str, Any]:
    """Return the entries about the commands. The salt hides their arguments and makes each plan's hash unique."""
    return {
        "salt": salt,
        "commands": commands.hash_settings(site, salt),
        "procedure": shell.describe_procedure(site.rebuild, site.tool.environment),
        "untested": sentinels.list_untested_kinds(site.rebuild),
    }


def _fingerprint(states: Sequence[Backend], salt: str) -> str:
    settings = [
        (backend.folder, backend.type, backend.workspace, backend.hosts, backend.settings)
        for backend in states
    ]
    return hashlib.sha256(json.dumps([salt, settings], sort_keys=True).encode()).hexdigest()
