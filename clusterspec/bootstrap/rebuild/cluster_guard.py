"""Decides which cluster a rebuild's commands may reach: first the old one, then none, then the new one.

Before each command, every kubeconfig context that the command would use is checked. The first matching rule decides:

1. Allowed: the context reaches the expected cluster, which is the old one until the new nodes are Ready ("converge").
2. Refused: before the destroy, `ClusterGuard.record_contexts` recorded it as not belonging to that cluster.
3. If no cluster can be identified, it is allowed only if its server URL or name suggests the cluster being rebuilt.
4. Any other cluster is allowed only if it is newer than the destroy, and the user's bootstrap command ("procedure")
   is creating the replacement or the user has built one by hand.
"""

import contextlib
import hashlib
import os
from collections.abc import Generator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes.cluster.kubeapi import Api, is_forbidden
from clusterspec.probes.cluster.kubeconfig import Kubeconfig, MergedKubeconfigs
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target import credentials, kubeconfig, vantages
from clusterspec.target.existing import WrongCluster
from clusterspec.target.guard import contexts, isolation
from clusterspec.target.guard.contexts import Command, Identities
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.rebuild_journal import (
    DESTROY_ENTRY_PREFIX,
    Journal,
    create_journals_dir,
    read_last_server_url,
)

_CLOCK_SKEW = timedelta(minutes=10)
"""How far the clock of a new machine may be behind."""
REPEAT_ENTRY = "repeats"
"""The journal entry with the identity of the cluster that a second bootstrap runs on."""
_CONTEXTS_ENTRY = "contexts"
"""The journal entry with the contexts from before the destroy. Journals of earlier releases lack it.

"names" and "servers" describe the confirmed cluster's contexts. "others" has a hash of each other context.
"""


@dataclass(frozen=True, slots=True)
class ClusterGuard:
    """Prevents the commands of one rebuild from running against the wrong cluster.

    `environment` and the checkout `root` are those of the user's commands. `journal` is None during planning.
    `is_destroyed` is true while a build is planned for which no old cluster exists.
    """

    inventory: ParsedInventory
    environment: Mapping[str, str]
    root: Path
    journal: Journal | None = None
    is_destroyed: bool = False

    @contextlib.contextmanager
    def protect(self, words: Sequence[str] = (), *, builds: bool = False) -> Generator[Mapping[str, str]]:
        """Check the cluster, and yield the environment for one command. Raises WrongCluster.

        If the kubeconfig also has other contexts, the command gets a private copy with only the allowed ones.
        `words` is the command line. `builds` marks the bootstrap command, which creates the new cluster.
        """
        command, identities = Command(words, self.environment, self.root), self._create_identities()
        files = command.resolve_paths()
        checked = self._check_contexts(command, identities, built_by_hand=False)
        allowed = [context for context in checked if set(context.files) <= set(files)]
        if allowed:
            allowed += identities.find_aliases(allowed[0])
        if _has_only_allowed_contexts(files, allowed):
            # Scripts may rely on the path of such a file, and may delete and recreate it.
            yield self.environment
            return
        with isolation.isolate(
            command,
            files,
            allowed,
            state_directory=create_journals_dir(self.inventory.cluster.name),
            follow=builds,
            is_running=lambda: self.journal and self.journal.working,
        ) as environment:
            yield environment

    def check(self, *, built_by_hand: bool = False) -> list[Kubeconfig]:
        """Return the contexts that the commands use. `built_by_hand` also allows a new cluster. Raises WrongCluster."""
        identities = self._create_identities()
        checked: list[Kubeconfig] = []
        for words in self._list_commands():
            command = Command(words, self.environment, self.root)
            checked += self._check_contexts(command, identities, built_by_hand=built_by_hand)
        return checked

    def check_new_cluster(self) -> None:
        """Raise WrongCluster if the inventory's kubeconfig leads to a cluster that this rebuild cannot have built."""
        if inventory_context := self._read_inventory_context():
            self._require_allowed_context(
                "the inventory", inventory_context, self._create_identities(), built_by_hand=True
            )

    def record_contexts(self, journal: Journal) -> None:
        """Record which contexts belong to the cluster, while it can still be queried. Raises WrongCluster."""
        confirmed = self.check()
        if confirmed:
            confirmed += self._create_identities().find_aliases(confirmed[0])
        file_lists = {Command((), self.environment, self.root).resolve_paths()}
        file_lists.update(context.files for context in confirmed)
        digests = {
            _hash_endpoint(context) for files in file_lists for context in contexts.read_contexts(files)
        }
        journal.write(
            _CONTEXTS_ENTRY,
            names=sorted({context.context for context in confirmed}),
            servers=sorted({context.server for context in confirmed}),
            others=sorted(digests.difference(map(_hash_endpoint, confirmed))),
        )

    def _list_commands(self) -> list[Sequence[str]]:
        rebuild = self.inventory.rebuild
        if rebuild is None:
            return [()]
        sentinels = (
            words for commands in rebuild.sentinels.values() for words in (commands.plant, commands.read)
        )
        return [rebuild.procedure, rebuild.destroy or (), *rebuild.residue.values(), *sentinels]

    def _create_identities(self) -> Identities:
        return Identities(vantages.open_all(self.inventory)["workstation"])

    def _read_inventory_context(self) -> Kubeconfig | None:
        server = read_last_server_url(self.inventory.cluster.name) if self.journal else ""
        try:
            return credentials.load_kube_context(self.inventory, server=server)
        except UserError:  # the destroy may have removed the file
            return None

    def _check_contexts(
        self, command: Command, identities: Identities, *, built_by_hand: bool
    ) -> list[Kubeconfig]:
        files, inventory_context = command.resolve_paths(), self._read_inventory_context()
        # The current context counts even with a private copy: Terraform and sudo ignore $KUBECONFIG.
        selections = [
            ("current-context", contexts.read_context(files)),
            ("the inventory", inventory_context),
            *command.find_overrides(files),
        ]
        for setting, context in selections:
            if context is None:
                continue
            self._require_allowed_context(setting, context, identities, built_by_hand=built_by_hand)
            # A context that was not recorded before the destroy must reach the same cluster as the inventory's context,
            # if both come from the same files: only the inventory tells which of them is the right one.
            is_unrecorded = self.journal and context.context not in self._get_recorded("names")
            if not (is_unrecorded and inventory_context and inventory_context.files == context.files):
                continue
            if not identities.is_same_cluster(context, inventory_context):
                reason = f"is not known to reach the cluster of the context {inventory_context.context}"
                raise self._build_refusal(setting, context, reason)
        return [context for _, context in selections if context]

    def _require_allowed_context(
        self, setting: str, context: Kubeconfig, identities: Identities, *, built_by_hand: bool
    ) -> None:
        if reason := self._explain_disallowed_context(context, identities, built_by_hand=built_by_hand):
            raise self._build_refusal(setting, context, reason)

    def _build_refusal(self, setting: str, context: Kubeconfig, reason: str) -> WrongCluster:
        name = self.inventory.cluster.name
        return WrongCluster(
            f"the rebuild commands would find another cluster than {name}: {setting} selects the context "
            f"{context.context} of {context}, which {reason}",
            f"select the context of {name}, or set {kubeconfig.VARIABLE} to a file for that cluster alone",
        )

    def _explain_disallowed_context(
        self, context: Kubeconfig, identities: Identities, *, built_by_hand: bool
    ) -> str:
        """Return why commands must not use this context, or "" if they may use it."""
        identity, journal = identities.query(context), self.journal
        if identity == self._get_expected_identity():
            return ""
        if _hash_endpoint(context) in self._get_recorded("others"):
            return "did not belong to the confirmed cluster before the destroy"
        if isinstance(identity, CannotObserve):
            is_allowed = self._may_be_rebuilding(context, identity)
            return "" if is_allowed else f"cannot be identified: {identity.because}"
        if journal is None or not self._expects_new_cluster(journal, built_by_hand=built_by_hand):
            return f"leads to the cluster {identity}, not to {self._get_expected_identity()}"
        try:
            is_older = predates_destroy(Api(context.path, identities.vantage), journal)
        except CannotObserve as error:
            return f"cannot be identified: {error.because}"
        return f"leads to the cluster {identity}, which is older than this rebuild" if is_older else ""

    def _expects_new_cluster(self, journal: Journal, *, built_by_hand: bool) -> bool:
        """Whether a replacement may exist whose identity is not recorded yet."""
        is_being_built = built_by_hand or (self._has_bootstrap_started() and not journal.done("converge"))
        return journal.applied and is_being_built

    def _may_be_rebuilding(self, context: Kubeconfig, error: CannotObserve) -> bool:
        """Guess from a context's server and name whether its unidentified cluster is the one being rebuilt."""
        if self.journal is None:
            # A destroy usually leaves the old cluster's context behind.
            stale = self._read_inventory_context() if self.is_destroyed and not is_forbidden(error) else None
            return stale is not None and contexts.get_endpoint(context) == contexts.get_endpoint(stale)
        servers = self._get_recorded("servers")
        if not servers:
            servers = [read_last_server_url(self.inventory.cluster.name) or context.server]
        names = self._get_recorded("names")
        has_known_name = not names or context.context in names
        if is_forbidden(error):  # some cluster responds, so both must match
            return has_known_name and context.server in servers
        return context.server in servers or (has_known_name and self._has_bootstrap_started())

    def _get_expected_identity(self) -> str | None:
        """Return the new cluster's identity once its nodes are Ready or for a second bootstrap; else the pinned one."""
        if self.journal is None:
            return self.inventory.cluster.identity
        entry = self.journal.last("built" if self.journal.done("converge") else REPEAT_ENTRY)
        return entry["identity"] if entry else self.inventory.cluster.identity

    def _get_recorded(self, key: str) -> list[str]:
        entry = self.journal.last(_CONTEXTS_ENTRY) if self.journal else None
        return entry[key] if entry else []

    def _has_bootstrap_started(self) -> bool:
        """Whether the procedure was started. Only its log shows this: the phase begins before the guard runs."""
        if self.journal is None:
            return False
        return self.journal.done("procedure") or any(self.journal.folder.glob("procedure-*.log"))


def predates_destroy(api: Api, journal: Journal) -> bool:
    """Whether a cluster existed before this rebuild destroyed anything. Raises CannotObserve."""
    began = next(
        (entry["at"] for entry in journal.entries if entry["what"].startswith(DESTROY_ENTRY_PREFIX)), None
    )
    namespace = api.get("the age of the cluster", "/api/v1/namespaces/kube-system") or {}
    created = datetime.fromisoformat(get_mapping(namespace, "metadata")["creationTimestamp"])
    return began is not None and created < datetime.fromisoformat(began) - _CLOCK_SKEW


def _has_only_allowed_contexts(files: Sequence[Path], allowed: Sequence[Kubeconfig]) -> bool:
    existing = [file for file in files if file.is_file() and file.stat().st_size]
    try:
        return set(MergedKubeconfigs(existing).contexts) <= {context.context for context in allowed}
    except Unusable:
        # Either there is no context at all, or kubectl may read a file that could not be checked.
        return not any(b"server" in file.read_bytes() for file in existing if os.access(file, os.R_OK))


def _hash_endpoint(context: Kubeconfig) -> str:
    return hashlib.sha256(repr((context.context, contexts.get_endpoint(context))).encode()).hexdigest()
