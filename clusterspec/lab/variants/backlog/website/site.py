"""Set up the website's dependencies outside the cluster."""

from pathlib import Path

from clusterspec.lab.lab import Lab, require_section
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.lab.variants.backlog import servers
from clusterspec.lab.variants.backlog.hosted_zone import provider
from clusterspec.probes.gitops.git import Remote
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target import git_repository
from clusterspec.target.graph import Layer, Unit

PAGES = Path(__file__).with_name("pages")


def start(lab: Lab) -> None:
    """Create the website's Git branch if it is missing, the SNI route on the VPS, and the ACME challenge CNAME."""
    name, repository = lab.dns.parent, git_server.repository(lab)
    branch = require_section(require_section(lab.inventory.gitops, "gitops").website_branch, "gitops")
    if not (repository / "refs/heads" / branch).exists():
        files = {file.name: file.read_text() for file in PAGES.iterdir()}
        git_repository.push(LocalVantage("this machine"), Remote(str(repository)), branch, files)
    servers.add_sni_route(lab, name, "cluster")
    provider.add(lab, [(f"_acme-challenge.{name}", "CNAME", f"_acme-website.{lab.inventory.cluster.domain}")])


def variables(_lab: Lab) -> dict[str, str]:
    """Return the Flux substitution variable with the URL of the website's Git repository."""
    return {"website_repository": git_server.url()}


UNIT: Unit[Lab] = Unit(
    name="website_outside",
    layer=Layer.SERVICES,
    needs=("repository", "vps_proxy", "parent_zone_api"),
    start=start,
)
