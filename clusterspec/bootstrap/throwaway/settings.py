"""Derive the inventory of a throwaway run from the one that describes production."""

from dataclasses import replace
from pathlib import Path

from clusterspec.bootstrap.throwaway.workspace import NAME_PREFIX, Workspace, get_state_folder
from clusterspec.target.inventory import Credential, ParsedInventory
from clusterspec.target.inventory.cluster import Cluster
from clusterspec.target.inventory.nightly import UNNAMED
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

_KUBECONFIG = "kubeconfig"
_MAX_NAME_LENGTH = 53
_APPLICATION_SECTIONS = (
    *("identity", "relying_parties", "services", "sign_in", "users", "extra", "accepted", "timeouts"),
    *("metrics", "alerts", "logs", "traces", "dashboards"),
)


def get_workspace(run_id: str) -> Workspace:
    """Return the workspace of a run; every process of the run gets the same."""
    return Workspace(get_state_folder() / f"{NAME_PREFIX}{run_id.rpartition('-')[2]}")


def derive_inventory(production: ParsedInventory, workspace: Workspace) -> ParsedInventory:
    """Keep what describes the applications. Drop every address, machine, command and credential of production."""
    if production.cluster.provider == "lab":
        raise UserError(
            "--target=throwaway bootstraps your own repository, but the inventory describes the lab",
            "run `clusterspec init --repository=.` in your checkout, and pytest in the same folder",
        )
    settings, cluster = production.throwaway or Throwaway(), production.cluster
    credentials = {name: entry for name, entry in production.credentials.items() if entry.kubernetes_secret}
    for name, entry in settings.credentials.items():
        hosts = production.credentials[name].hosts if name in production.credentials else None
        credentials[name] = replace(entry, hosts=entry.hosts or hosts)
    repository = production.repository
    return ParsedInventory(
        schema=production.schema,
        cluster=Cluster(
            # Another name keeps these runs out of production's history.
            name="throwaway" if cluster.name == UNNAMED else f"{cluster.name[:_MAX_NAME_LENGTH]}-throwaway",
            domain=cluster.domain,
            kubeconfig=_KUBECONFIG,
            idle_workloads=cluster.idle_workloads,
            planned=cluster.planned,
            built=cluster.built,
            disabled_rules=cluster.disabled_rules,
            operators=cluster.operators,
            conventions=False,
        ),
        credentials={**credentials, _KUBECONFIG: Credential(file=workspace.kubeconfig)},
        repository=repository and type(repository)(repository.path, repository.waivers),
        throwaway=settings,
        **{section: getattr(production, section) for section in _APPLICATION_SECTIONS},
    )


def list_withheld_credentials(production: ParsedInventory) -> list[str]:
    """Return the names of the credentials that scenarios do not get."""
    replaced = (production.throwaway or Throwaway()).credentials
    return [
        name
        for name, entry in production.credentials.items()
        if not entry.kubernetes_secret and name not in {*replaced, production.cluster.kubeconfig}
    ]


def find_checkout(option: Path | None, inventory: ParsedInventory, inventory_file: Path) -> Path:
    """Return the repository: from the command line, from the inventory, or the checkout around the inventory."""
    parents = (folder for folder in inventory_file.absolute().parents if (folder / ".git").exists())
    checkout = option or (inventory.repository.path if inventory.repository else next(parents, None))
    if checkout is None or not checkout.is_dir():
        raise UserError(
            f"the repository {checkout} is not a folder"
            if checkout
            else "--target=throwaway needs a repository",
            "pass the checkout of the manifests with --repository, or set repository.path in the inventory",
        )
    return checkout
