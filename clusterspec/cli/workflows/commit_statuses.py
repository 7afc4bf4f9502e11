"""Sets a commit status on Gitea, Forgejo or GitHub, which share this API."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus
from typing import Literal
from urllib.parse import urlsplit

from clusterspec.core import text
from clusterspec.nightly import delivery
from clusterspec.nightly.delivery import NotDelivered, Rejected
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import Secret

State = Literal["pending", "success", "failure", "error"]
CONTEXT = "clusterspec/verify"
TOKEN_VARIABLE = "CLUSTERSPEC_FORGE_TOKEN"  # noqa: S105 - the name of a variable
_DESCRIPTION_CHARACTERS = 140
"""GitHub rejects longer descriptions."""
_SLUG = re.compile(r"[\w.-]+/[\w.-]+")
_API_PATH_SUFFIXES = ("/api/v1/repos", "/api/v3/repos", "//api.github.com/repos")
_HINTS = {
    HTTPStatus.UNAUTHORIZED: "the token is not valid",
    HTTPStatus.FORBIDDEN: "the token needs permission to write statuses (write:repository on Gitea and Forgejo)",
    HTTPStatus.NOT_FOUND: "the repository or the commit does not exist, or the token has no access to it; "
    "on GitHub Enterprise Server, name it as https://HOST/api/v3/repos/OWNER/NAME",
    HTTPStatus.UNPROCESSABLE_ENTITY: "the repository does not have this commit",
}


@dataclass(frozen=True, slots=True)
class Forge:
    """A client for the commit status API of a Git hosting service.

    `api` is its base URL, `repository` is "owner/name", and `link` is the URL of the CI run to link to, or "".
    """

    api: str
    repository: str
    token: Secret
    link: str = ""

    @classmethod
    def from_url(cls, address: str, environment: Mapping[str, str]) -> Forge:
        """Create a client from a repository's web URL, or from the current CI workflow if the URL is "".

        The repository's API URL is also accepted, and is required for GitHub Enterprise Server. Raises ``UserError``
        if the address or the token is missing or malformed.
        """
        workflow_url = "/".join(
            environment.get(name, "") for name in ("GITHUB_SERVER_URL", "GITHUB_REPOSITORY")
        )
        if not address and not environment.get("GITHUB_REPOSITORY"):
            raise UserError(
                "no workflow names the repository for the commit status",
                "name it: --commit-status=https://git.example.org/ops/cluster",
            )
        server, repository = _split_url(address or workflow_url)
        token = environment.get(TOKEN_VARIABLE, "").strip()
        if not token:
            raise UserError(f"the commit status needs a token in ${TOKEN_VARIABLE}", "set this variable")
        in_own_workflow = f"{server}/{repository}" == workflow_url
        api = (in_own_workflow and environment.get("GITHUB_API_URL")) or _get_api_url(server)
        # A workflow run's URL contains the run number on Gitea and Forgejo, but the run id on GitHub.
        run = environment.get("GITHUB_RUN_NUMBER" if api.endswith("/api/v1") else "GITHUB_RUN_ID")
        link = f"{workflow_url}/actions/runs/{run}" if in_own_workflow and run else ""
        return cls(api.rstrip("/"), repository, Secret(TOKEN_VARIABLE, token), link)

    def set(self, commit: str, cluster: str, state: State, description: str) -> None:
        """Set the status; each cluster has its own. Raises ``NotDelivered``."""
        status = {
            "state": state,
            "context": f"{CONTEXT} ({cluster})",
            "description": text.first_line(description, _DESCRIPTION_CHARACTERS - 1),
            **({"target_url": self.link} if self.link else {}),
        }
        url = f"{self.api}/repos/{self.repository}/statuses/{commit}"
        headers = {"Authorization": f"token {self.token.reveal()}"}
        try:
            response = delivery.request_with_retries("POST", url, headers=headers, json=status)
        except Rejected as rejected:
            hint = next((advice for code, advice in _HINTS.items() if code == rejected.status), "")
            raise Rejected(": ".join(filter(None, (str(rejected), hint))), rejected.status) from None
        if response.status_code != HTTPStatus.CREATED:
            raise NotDelivered(
                f"the response is {response.status_code}; expected 201 from Gitea, Forgejo or GitHub"
            )


def _split_url(address: str) -> tuple[str, str]:
    """Return the server, which may have a path, and the repository."""
    try:
        parts = urlsplit(address)
    except ValueError:
        parts = urlsplit("")
    if "@" in parts.netloc:
        raise UserError(
            "the URL for the commit status contains credentials", f"put the token into ${TOKEN_VARIABLE}"
        )
    *prefix, owner, name = ["", *parts.path.strip("/").removesuffix(".git").split("/")]
    if parts.scheme not in {"http", "https"} or not parts.netloc or not _SLUG.fullmatch(f"{owner}/{name}"):
        raise UserError(
            "the URL for the commit status is not a repository URL",
            "write it like https://git.example.org/ops/cluster",
        )
    return f"{parts.scheme}://{parts.netloc}{'/'.join(prefix)}", f"{owner}/{name}"


def _get_api_url(server: str) -> str:
    if server.endswith(_API_PATH_SUFFIXES):
        return server.removesuffix("/repos")
    host = urlsplit(server).hostname or ""
    if host == "github.com" or host.endswith(".ghe.com"):
        return f"https://api.{host.removeprefix('api.')}"
    return f"{server}/api/v1"
