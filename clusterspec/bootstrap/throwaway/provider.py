"""The provider of ``--target=throwaway``: bootstraps the user's GitOps repository in a temporary cluster.

`check` writes a copy of the repository that cannot affect production. `build` creates and isolates the cluster,
installs Flux or Argo CD, applies the root objects, and waits until all objects are ready or the bootstrap is blocked.
Last, it writes the file "identity", which tells later calls and worker processes that the cluster exists.
"""

import base64
import contextlib
import json
import os
import shlex
import time
from collections.abc import Callable, Generator, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import NamedTuple

from clusterspec.bootstrap.throwaway.cluster import installing, serving
from clusterspec.bootstrap.throwaway.cluster.engines import Engine
from clusterspec.bootstrap.throwaway.cluster.restrictions import Guard, require_consent
from clusterspec.bootstrap.throwaway.cluster.routing import IngressVantage
from clusterspec.bootstrap.throwaway.cluster.substitutes import Substitutes
from clusterspec.bootstrap.throwaway.cluster.surroundings import STORAGE_CLASSES, Surroundings, send
from clusterspec.bootstrap.throwaway.cluster.unblocking import Unblocker
from clusterspec.bootstrap.throwaway.planning import first_steps
from clusterspec.bootstrap.throwaway.planning.plan import Plan, make_plan
from clusterspec.bootstrap.throwaway.planning.revisions import Planner, Revisions
from clusterspec.bootstrap.throwaway.planning.selection import NothingSelected, Request
from clusterspec.bootstrap.throwaway.rewrite.placeholders import announce_secrets
from clusterspec.bootstrap.throwaway.verdicts import states
from clusterspec.bootstrap.throwaway.verdicts.timeline import Timeline
from clusterspec.bootstrap.throwaway.verdicts.verdict import Verdict
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.state import atomic
from clusterspec.core.text import parse_utc_time
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import vantages
from clusterspec.target.inventory import ParsedInventory, StrictInventory
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.inventory.throwaway import Throwaway
from clusterspec.target.private_ca import trust_ca
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.target import Target

PROVIDER = "throwaway"
_CLOCK_TOLERANCE_SECONDS = 120.0
"""The virtual machine of a container engine has its own clock."""
_WORKSTATION = vantages.DISPLAY_NAMES["workstation"]
_Supplier = Callable[[states.Observation], None]


class Unit(NamedTuple):
    """A phase of the timeline, in the form in which the lab lists its plan."""

    name: str
    needs: tuple[str, ...] = ()


@dataclass(slots=True)
class Session:
    """The state that all providers of one process share.

    Attributes:
        resources: Releases the workspace, the Git server and the test CA when the process ends.
        plan: The rewritten repository; None before `ThrowawayProvider.check`, and in a worker process.
        installation: The manifests that install the GitOps controller.
        request: The applications to deploy; None for those of the inventory.
        steps: What runs before the controller is installed.
        upgrade_from: A Git revision. `plan` is then that of the earlier of the `revisions`, if there is one.
        suppliers: Each gives the objects of an observation what they need from the run.

    """

    workspace: Workspace
    checkout: Path
    resources: contextlib.ExitStack
    url: str = field(default_factory=serving.make_url)
    request: Request | None = None
    plan: Plan | None = None
    installation: list[JsonObject] = field(default_factory=list[JsonObject])
    steps: list[first_steps.Action] = field(default_factory=list[first_steps.Action])
    upgrade_from: str | None = None
    revisions: Revisions | None = None
    suppliers: list[_Supplier] = field(default_factory=list[_Supplier])

    @property
    def final_plan(self) -> Plan | None:
        """The plan of the working tree."""
        return self.revisions.later if self.revisions and self.revisions.earlier else self.plan


class ThrowawayProvider:
    """Creates the cluster and bootstraps it. A blocked bootstrap still yields a target, so that it can be diagnosed."""

    capabilities = frozenset({"rebuild", PROVIDER})
    has_layers = False

    def __init__(self, inventory: ParsedInventory, options: ProviderOptions, session: Session) -> None:
        self.inventory, self._options, self._session = inventory, options, session
        self._settings, self._workspace = inventory.throwaway or Throwaway(), session.workspace
        self.engine = Engine(self._workspace, self._settings)
        self._verdict = Verdict(self._workspace, self._settings)
        self._timeline, self._started = Timeline(options, self._verdict), time.time()

    def units(self) -> list[Unit]:
        """Return the phases so far: only the cluster knows which objects the repository creates."""
        return [*map(Unit, self._timeline.finished)]

    def generation(self) -> str:
        """Return the cluster's identity, or "" before it exists."""
        file = self._workspace.folder / "identity"
        return file.read_text(encoding="ascii") if file.exists() else ""

    def check(self) -> None:
        """Check the programs, and write the copy of the repository. No cluster is created."""
        session, workspace = self._session, self._workspace
        if session.plan is not None:
            return
        require_consent(self._settings)
        try:
            session.resources.enter_context(workspace.claim())
        except OSError as error:
            raise UserError(
                f"{workspace.folder} cannot be created: {error.strerror}", "set XDG_STATE_HOME"
            ) from None
        checkout, domain = session.checkout, self.inventory.cluster.domain
        if session.upgrade_from is None:
            self.engine.check()
            plan = make_plan(checkout, workspace.folder, self._settings, session.url, domain, session.request)
        else:
            planner = Planner(checkout, workspace.folder, self._settings, session.url, domain)
            revisions = planner.plan_upgrade(session.upgrade_from, session.request or Request())
            if revisions.later:
                self.engine.check()
            session.revisions = revisions
            if revisions.later is None:
                raise NothingSelected("no cluster was created")
            plan, checkout = (
                (revisions.earlier, revisions.tree) if revisions.earlier else (revisions.later, checkout)
            )
        serving.commit_copy(workspace, plan)
        installer = installing.Installer(workspace, plan, self._settings.environment)
        session.installation = installer.render_controller(self._settings.install)
        plan, session.steps = first_steps.prepare_steps(workspace, plan, self._settings, checkout)
        atomic.write(workspace.folder / "password", plan.placeholders.password.encode())
        owners = {str(obj): f"Kustomization {obj.renderer}" for obj in plan.deployment.objects}
        atomic.write(workspace.owners_file, json.dumps(owners).encode())
        self._verdict.record_plan(plan, checkout)
        session.plan = plan

    def build(self) -> Target:
        """Create and bootstrap the cluster, or apply the repository again if the cluster exists."""
        try:
            if self.generation():
                self._timeline.apply_again(self.open_api())
            else:
                self.check()
                self._bootstrap(self._session.plan)
        except CannotObserve as error:
            raise UserError(str(error), "") from error
        return self.attach()

    def attach(self) -> Target:
        """Return the target, and make this process trust the test CA and use only the cluster's kubeconfig."""
        settings, workspace = self._settings, self._workspace
        if not (identity := self.generation()):
            raise UserError("the throwaway cluster does not exist", "")
        announce_secrets((workspace.folder / "password").read_text(encoding="ascii"), settings.secrets)
        self._session.resources.enter_context(trust_ca(workspace.folder / "trusted.crt"))
        self._session.resources.enter_context(_use_kubeconfig(workspace.kubeconfig))
        vantage = IngressVantage(
            _WORKSTATION, workspace.kubeconfig, settings.ingress, frozenset(settings.external_hosts)
        )
        return Target(
            name=self.inventory.cluster.name,
            provider=PROVIDER,
            inventory=StrictInventory.of(self.inventory),
            kubeconfig=workspace.kubeconfig,
            identity=identity,
            vantages={"workstation": vantage, "internet": vantage},
            capabilities=self.capabilities,
        )

    def serve_later(self) -> str:
        """Serve the working tree as the next commit, and return its id. Raises UserError and CannotObserve."""
        session, workspace = self._session, self._workspace
        if (earlier := session.plan) is None or (later := session.final_plan) is None:
            raise UserError("the copy of the repository was not prepared", "")
        substitutes = Substitutes(self.open_api(), later, self._settings)
        substitutes.prepare(workspace, self.engine)
        session.suppliers.append(lambda _: substitutes.update())
        commit = serving.commit_copy(workspace, later)
        # No controller applies a root, unless it manages itself.
        installing.apply_manifests(workspace, (root for root in later.roots if root not in earlier.roots))
        return commit

    def record_drops(self) -> None:
        """Bring `restrictions.read` up to date with the requests that the scenarios have caused."""
        if self.generation():
            Guard(self.open_api(), self._workspace, self.engine, self._settings).record_drops()

    def destroy(self) -> None:
        """Delete the cluster, if this run has created it."""
        self._workspace.delete_cluster()

    def keep(self) -> str:
        """Leave the cluster and its Git server running. Return how to use and delete them."""
        workspace = self._workspace
        if workspace.read_journal() is None:
            return "no throwaway cluster was created"
        workspace.kept_marker.touch()
        home = [] if self.engine.is_kind else [f"HOME={workspace.folder / 'home'}"]
        delete = ["env", *home, f"KUBECONFIG={workspace.kubeconfig}", *self.engine.journal.delete]
        return (
            f"the throwaway cluster is kept: export KUBECONFIG={shlex.quote(str(workspace.kubeconfig))}\n"
            f"to delete it: {shlex.join(delete)} && rm -r {shlex.quote(str(workspace.folder))}"
        )

    def open_api(self) -> Api:
        """Return a client for the cluster whose requests do not count as those of a scenario."""
        return Api(self._workspace.kubeconfig, LocalVantage(_WORKSTATION), recorded=False)

    def _bootstrap(self, plan: Plan | None) -> None:
        if plan is None:
            raise UserError("the copy of the repository was not prepared", "")
        controller, workspace = plan.deployment.controller, self._workspace
        layer = f"02-{controller}"
        with self._timeline.record_phase("creation"):
            self.engine.create()
            api = self.open_api()
            identity = self._identify_new_cluster(api)
        surroundings = Surroundings(api, plan, self._settings.ingress)
        guard = Guard(api, workspace, self.engine, self._settings)
        substitutes = Substitutes(api, plan, self._settings)

        def update(observation: states.Observation) -> None:
            guard.update(observation.pods)
            surroundings.update(observation)
            substitutes.update()

        self._session.suppliers.append(update)
        with self._timeline.record_phase("isolation"):
            self._isolate(api, plan, surroundings, guard)
            substitutes.prepare(workspace, self.engine)
        watcher = self._timeline.create_watcher(api, layer, update, lambda seen: guard.rescue(seen.pods))
        prepare_crds = partial(first_steps.prepare_crds, workspace, plan, self._settings)
        unblocker = Unblocker(plan.selection.obstacles, prepare_crds, self._timeline, self._verdict)
        for step in self._session.steps:
            with self._timeline.record_phase(step.name):
                surroundings.update(states.observe(api))
                unblocker.run_step(step)
        with self._timeline.record_phase(f"installation of {controller}"):
            installing.apply_manifests(workspace, self._session.installation)
            # Argo CD uses up its retries while its own components start.
            result = watcher.wait() if controller == "Argo CD" else None
        if result is None or not result.why:  # the installation is not blocked
            with self._timeline.record_phase("root objects"):
                surroundings.update(states.observe(api))
                installing.apply_manifests(workspace, plan.roots)
            roots = (
                states.get_ref(root["kind"], root)
                for root in plan.roots
                if root["kind"] in states.GITOPS_KINDS
            )
            result = unblocker.wait(api, watcher, [*roots])
        guard.record_drops()
        self._timeline.report_result(api, layer, result)
        atomic.write(workspace.folder / "trusted.crt", "".join(_collect_cas(api, plan)).encode())
        atomic.write(workspace.folder / "identity", identity.encode())

    def _identify_new_cluster(self, api: Api) -> str:
        metadata = get_mapping(
            api.get("the namespace kube-system", "/api/v1/namespaces/kube-system") or {}, "metadata"
        )
        created = parse_utc_time(metadata["creationTimestamp"])
        if created is None or created.timestamp() < self._started - _CLOCK_TOLERANCE_SECONDS:
            self._workspace.disown_cluster()
            raise Refusal(
                f"the new kubeconfig leads to a cluster from {metadata['creationTimestamp']}, before this run; "
                "it was neither changed nor deleted",
                "let throwaway.create write the kubeconfig of the cluster that it creates",
            )
        return str(metadata["uid"])

    def _isolate(self, api: Api, plan: Plan, surroundings: Surroundings, guard: Guard) -> None:
        settings, nodes = self._settings, api.list("the nodes", "/api/v1/nodes")
        addresses = [
            entry["address"]
            for node in nodes
            for entry in get_list(node, "status", "addresses")
            if entry["type"] == "InternalIP"
        ]
        first_node = next((address for address in addresses if ":" not in address), "")
        if not (first_node or settings.host_address):
            raise UserError(
                "no node has an IPv4 address", "let throwaway.create wait until the nodes are registered"
            )
        host = str(settings.host_address or serving.find_source_address(first_node))
        server = self._session.resources.enter_context(
            serving.serve_copy(self._workspace, self._session.url, host)
        )
        installing.apply_manifests(self._workspace, serving.build_service(host, server.port))
        guard.install(server)
        surroundings.add_storage_classes()
        hosts, later = plan.original.list_hosts(), self._session.final_plan
        if later and later is not plan:
            hosts |= later.original.list_hosts()
            _allow_expansion(api, later)
        domains = filter(None, (self.inventory.cluster.domain, *settings.domains))
        surroundings.redirect_dns({*domains, *hosts} - {*settings.external_hosts})


def _allow_expansion(api: Api, plan: Plan) -> None:
    """Let the API server accept a larger PVC, unless the repository's own StorageClass would not."""
    classes = (obj for obj in plan.original.objects if obj.kind == "StorageClass")
    fixed = {obj.name for obj in classes if obj.get("allowVolumeExpansion") is not True}
    for name in {
        item["metadata"]["name"] for item in api.list("the StorageClasses", STORAGE_CLASSES)
    } - fixed:
        send(api, "PATCH", f"{STORAGE_CLASSES}/{name}", {"allowVolumeExpansion": True})


def _collect_cas(api: Api, plan: Plan) -> Iterator[str]:
    """Yield the test CA, and the CAs that the cluster has generated for itself."""
    yield plan.placeholders.read_pair("ca")["tls.crt"]
    secrets = api.list("the TLS Secrets", "/api/v1/secrets", fieldSelector="type=kubernetes.io/tls")
    issued = (
        secret
        for secret in secrets
        if "cert-manager.io/issuer-name" in get_mapping(secret, "metadata", "annotations")
    )
    for encoded in {get_mapping(secret, "data").get("ca.crt") or "" for secret in issued}:
        yield base64.b64decode(encoded).decode("ascii", "ignore")


@contextlib.contextmanager
def _use_kubeconfig(file: Path) -> Generator[None]:
    """Set $KUBECONFIG, so that a custom step that runs kubectl cannot reach the user's current context."""
    before = os.environ.get("KUBECONFIG")
    os.environ["KUBECONFIG"] = str(file)
    try:
        yield
    finally:
        os.environ.pop("KUBECONFIG", None)
        os.environ.update({} if before is None else {"KUBECONFIG": before})
