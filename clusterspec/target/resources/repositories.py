"""Creates a test user's repository in Gitea, and runs `git` as that user.

Repositories left by a killed run are removed together with the user's account (`resources.people`).

A `visitor` is the signed-in user's HTTP session.
"""

import contextlib
import os
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import format_json_excerpt
from clusterspec.probes import deadlines, memory
from clusterspec.probes.browser.socks import SocksRelay
from clusterspec.probes.gitops import git
from clusterspec.probes.oidc.pages import extract_text, parse_elements
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage, Vantage
from clusterspec.target.resources import web
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.images import PUSH_REFUSED
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.secret import Secret

CLONE_FAILED = Rule(
    "CloneFailed",
    summary="A repository that was just pushed cannot be cloned.",
    remediation="Check Gitea's log and the size limit of its Ingress.",
    failing="The proxy interrupts the transfer.",
    harmless="The clone is slow, but completes.",
)
REPOSITORY_REFUSED = Rule(
    "RepositoryRefused",
    summary="Gitea does not let a user create a repository.",
    remediation="Allow users to create repositories (`MAX_CREATION_LIMIT`), and check Gitea's volume.",
    failing="`MAX_CREATION_LIMIT` is 0.",
    harmless="Gitea makes every new repository private.",
)
TOKEN_REFUSED = Rule(
    "TokenRefused",
    summary="Gitea does not let a user create an access token.",
    remediation="Check Gitea's log.",
    failing="The form for creating a token returns an error.",
    harmless="The form requires a CSRF token, which the check submits.",
)


_GITEA = Ref("Application", "", "gitea")
_APPLICATION_SETTINGS_PATH = "/user/settings/applications"
_SCOPES = {"scope-repository": "write:repository", "scope-user": "write:user"}
"""The scope fields of the access token form, since Gitea 1.24."""
_API_TIMEOUT_SECONDS, _TRANSFER_TIMEOUT_SECONDS = 30.0, 600.0
_GIT_CONFIG = (
    *("user.name=clusterspec", "user.email=clusterspec@localhost"),
    # Random bytes cannot be compressed.
    "core.compression=0",
    "http.lowSpeedLimit=1",
)
_STALL_SECONDS = 60.0
"""A transfer that stalls for this long has failed."""
_BODY_SIZE_ADVICE = "raise `nginx.ingress.kubernetes.io/proxy-body-size` of Gitea's Ingress"


@dataclass(frozen=True, slots=True)
class Repository:
    """A Git client for one repository. A failed transfer raises Found.

    Attributes:
        vantage: The machine through which git's connections are proxied.
        folder: The directory for local checkouts.
    """

    url: str
    token: Secret
    vantage: Vantage
    roots: Path | None
    folder: Path

    def push(self, megabytes: int) -> str:
        """Push an initial commit with random data of the given size, and return its hash."""
        checkout = self.folder / "pushed"
        checkout.mkdir()
        (checkout / "random").write_bytes(os.urandom(megabytes * 1_000_000))
        for arguments in (
            ("init", "--quiet"),
            ("add", "--all"),
            ("commit", "--quiet", "--message=Random bytes"),
        ):
            self._git("-C", str(checkout), *arguments)
        # git streams a request that exceeds this buffer. Over HTTP/2, libcurl 7.84 to 8.4 then reads past the end of
        # the stream if flow control holds back its last 2 KiB, and git deadlocks.
        # See https://github.com/curl/curl/pull/12363
        buffer = f"http.postBuffer={megabytes + 1}m"
        self._transfer(
            PUSH_REFUSED,
            "-c",
            buffer,
            "-C",
            str(checkout),
            "push",
            "--quiet",
            self.url,
            "HEAD:refs/heads/main",
        )
        return self._git("-C", str(checkout), "rev-parse", "HEAD")

    def clone(self) -> str:
        """Clone the repository, which makes git verify every object, and return the commit hash."""
        checkout = str(self.folder / "cloned")
        self._transfer(CLONE_FAILED, "clone", "--quiet", "--bare", "--branch=main", self.url, checkout)
        return self._git("-C", checkout, "rev-parse", "HEAD")

    def _git(self, *arguments: str) -> str:
        process = LocalVantage("this machine").run(
            self._build_command(git.Remote(self.url, roots=self.roots), *arguments), timeout=60.0
        )
        if process.returncode:
            raise CannotObserve("a commit", "this machine", git.get_error_message(process))
        return process.stdout.strip()

    def _transfer(self, rule: Rule, *arguments: str) -> None:
        """Run git on this machine, proxied through `vantage`. Report a failure under the given rule."""
        with (
            contextlib.closing(SocksRelay(self.vantage)) as relay,
            contextlib.closing(memory.File("gitea-token", self.token.reveal().encode())) as token,
        ):
            proxy = f"http.proxy={relay.server.replace('socks5', 'socks5h')}"
            command = self._build_command(
                git.Remote(self.url, token=token.path, roots=self.roots), "-c", proxy, *arguments
            )
            process = LocalVantage("this machine").run(command, timeout=_TRANSFER_TIMEOUT_SECONDS)
        if process.returncode:
            message = "; ".join((*process.stderr.strip().splitlines(), *map(str, relay.failures.values())))
            advice = (
                _BODY_SIZE_ADVICE
                if "HTTP 413" in message
                else "check Gitea's log and the size limit of its Ingress"
            )
            raise Found([Finding.of(rule, _GITEA, message, remediation=advice)])

    def _build_command(self, remote: git.Remote, *arguments: str) -> tuple[str, ...]:
        # The user's own configuration could sign the commit, run hooks, or store the token.
        isolated_environment = (
            "GIT_CONFIG_GLOBAL=/dev/null",
            "GIT_CONFIG_NOSYSTEM=1",
            "no_proxy=",
            "NO_PROXY=",
        )
        stall = f"http.lowSpeedTime={deadlines.scale_timeout(_STALL_SECONDS):.0f}"
        settings = (word for setting in (*_GIT_CONFIG, stall) for word in ("-c", setting))
        return ("env", *isolated_environment, *remote.command(*settings, *arguments))


class Repositories(NamedResourceFactory[Repository]):
    """Creates repositories as a signed-in user."""

    gone = "Gitea has removed the scenario's repository"

    def __init__(self, run: RunIdentity, roots: Path | None, folder: Path) -> None:
        """`folder` holds the local checkouts."""
        super().__init__(run)
        self._roots, self._folder = roots, folder
        self._by_name: dict[str, tuple[str, Repository]] = {}

    def make(self, visitor: LoginSession, host: str) -> Repository:
        """Create an access token in the visitor's session, and with it a repository. Raises Found, CannotObserve."""
        name = self.run.new_name()
        token = _create_token(visitor, host, name)
        payload = {"name": name, "private": True, "default_branch": "main"}
        status, response = self._call_api(
            visitor.vantage, token, "POST", f"https://{host}/api/v1/user/repos", payload
        )
        if status != HTTPStatus.CREATED:
            raise Found(
                [Finding.of(REPOSITORY_REFUSED, _GITEA, f"HTTP {status}: {format_json_excerpt(response)}")]
            )
        path = response["full_name"]
        repository = Repository(
            f"https://{host}/{path}.git", token, visitor.vantage, self._roots, self._folder
        )
        self._by_name[self._note(name)] = f"https://{host}/api/v1/repos/{path}", repository
        return repository

    def _take_away(self, name: str) -> None:
        """Delete a repository from Gitea."""
        url, repository = self._by_name[name]
        status, _ = self._call_api(repository.vantage, repository.token, "DELETE", url)
        # A 401 means that the user was already removed, and the repository along with it.
        if status not in {HTTPStatus.NO_CONTENT, HTTPStatus.NOT_FOUND, HTTPStatus.UNAUTHORIZED}:
            raise CannotObserve(f"the removal of {repository.url}", repository.vantage.name, f"HTTP {status}")

    def _call_api(
        self, vantage: Vantage, token: Secret, method: str, url: str, body: object = None
    ) -> tuple[int, Any]:
        headers = {"Authorization": f"token {token.reveal()}"}
        return web.request_json(
            vantage, method, url, body, headers, roots=self._roots, timeout=_API_TIMEOUT_SECONDS
        )


def open_existing_repository(
    visitor: LoginSession, url: str, token_name: str, roots: Path | None, folder: Path
) -> Repository:
    """Return a client for one of the user's existing repositories, with a new token. Raises Found or CannotObserve."""
    return Repository(url, _create_token(visitor, host_of(url), token_name), visitor.vantage, roots, folder)


def _create_token(visitor: LoginSession, host: str, name: str) -> Secret:
    """Create an access token through Gitea's web form, and read it from the resulting page."""
    url = f"https://{host}{_APPLICATION_SETTINGS_PATH}"
    page = visitor.get(url)
    if isinstance(page, Page) and page.status == HTTPStatus.OK:
        inputs = (element.attributes for element in parse_elements(page.text))
        csrf_fields = {
            field["name"]: field.get("value", "") for field in inputs if field.get("name") == "_csrf"
        }
        response = visitor.post(url, {"name": name, **_SCOPES, **csrf_fields})
        page = visitor.follow(response, lambda location: location != url)
    if isinstance(page, Page) and (token := extract_text(page.text, "flash-info")):
        return Secret("gitea-token", token)
    reason = (isinstance(page, Page) and extract_text(page.text, "flash-error")) or str(page)
    raise Found(
        [Finding.of(TOKEN_REFUSED, _GITEA, f"{_APPLICATION_SETTINGS_PATH} shows no new token: {reason}")]
    )
