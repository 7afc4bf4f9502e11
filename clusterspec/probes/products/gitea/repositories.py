"""Checks everyday repository operations through Gitea's web API. A failed request raises `Found`."""

import base64
from collections.abc import Iterator
from dataclasses import dataclass, replace
from urllib.parse import quote, urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.products.session import NOT_REFUSED, Session
from clusterspec.probes.web.rules import UNANSWERED

CLONE_URL_WRONG = Rule(
    "CloneUrlWrong",
    summary="Gitea shows a clone URL that differs from its public URL.",
    remediation="Correct ROOT_URL in [server].",
    failing="`ROOT_URL` is still `http://localhost:3000`.",
    harmless="The SSH clone URL has a different host.",
    former_reasons=("WrongAddress",),
)
PUSH_NOT_SHOWN = Rule(
    "PushNotShown",
    summary="Gitea accepts a push, but does not show the pushed commit.",
    remediation="Check that Gitea's Git hooks exist and that their volume is not mounted noexec.",
    failing="Gitea's volume is mounted `noexec`, so its Git hooks do not run.",
    harmless="The commit appears some seconds after the push.",
)
WRONG_CONTENT = Rule(
    "WrongContent",
    summary="Gitea returns the wrong content for a file or an archive.",
    remediation="Check the caching and rewrite rules of the proxy in front of Gitea.",
    failing="A proxy returns a cached login page.",
    harmless="The file name contains a space and a `#`, and the file is returned intact.",
)


_BRANCH, _FILE, _TEXT = "topic/notes", "docs/notes #1.txt", b"written in Gitea\n"
"""Test data. The branch and file names need percent-encoding in a URL path."""
_GZIP_MAGIC_BYTES = b"\x1f\x8b"
_OK = 200


@dataclass(frozen=True, slots=True)
class HostedRepository:
    """A Gitea repository, accessed with its owner's session. `url` is the URL that was pushed to."""

    session: Session
    url: str

    @property
    def _name(self) -> str:
        return urlsplit(self.url).path.removesuffix(".git")

    @property
    def _api(self) -> str:
        return f"/api/v1/repos{self._name}"

    def check_push_visible(self, commit: str) -> Iterator[Finding]:
        """Yield a finding if the clone URL is wrong or the commit is not shown.

        A Git hook notifies Gitea of a push, so the commit can appear with a short delay.
        """
        repository = self.session.request_json("open a repository", "GET", self._api)
        if repository.get("clone_url") != self.url:
            message = f"the clone URL is {repository.get('clone_url') or 'not set'}; expected {self.url}"
            yield self.session.finding(CLONE_URL_WRONG, message)
        branches = self.session.request_ok("list branches", "GET", f"{self._api}/branches")
        if repository.get("empty") or commit not in branches.text:
            yield self.session.finding(
                PUSH_NOT_SHOWN, "the push succeeded, but Gitea does not show the commit"
            )

    def edit(self) -> Iterator[Finding]:
        """Commit a file to a new branch, like the web editor.

        Yield a finding if the file or archive download is wrong.
        """
        file, branch = quote(_FILE), quote(_BRANCH, safe="")
        payload = {"content": base64.b64encode(_TEXT).decode(), "branch": "main", "new_branch": _BRANCH}
        self.session.request_ok("commit a file", "POST", f"{self._api}/contents/{file}", payload)
        self.session.request_ok("open a branch", "GET", f"{self._api}/branches/{branch}")
        raw = self.session.request_ok("read a file", "GET", f"{self._api}/raw/{file}?ref={branch}")
        archive = self.session.request_ok("download an archive", "GET", f"{self._api}/archive/main.tar.gz")
        if raw.body != _TEXT or not archive.body.startswith(_GZIP_MAGIC_BYTES):
            message = "a downloaded file or archive has the wrong content"
            yield self.session.finding(WRONG_CONTENT, message)

    def check_access_control(self, other: LoginSession) -> Iterator[Finding]:
        """Yield a finding if an anonymous user or a different user can access the private repository.

        `other` is an HTTP client with the session cookies of a user who does not own the repository.
        """
        anonymous, advice = (
            replace(self.session, headers={}),
            "Check that the proxy does not add credentials or identity headers to requests.",
        )
        refs = f"{self._name}.git/info/refs?service=git-upload-pack"
        self.session.request_ok("clone a repository", "GET", refs)
        yield from anonymous.check_denied(
            "an anonymous user", "clone a private repository", "GET", refs, advice
        )
        yield from anonymous.check_denied(
            "an anonymous user", "read a private repository", "GET", self._api, advice
        )
        page = other.get(f"https://{self.session.host}{self._name}")
        if not isinstance(page, Page):
            raise self.session.build_error(
                UNANSWERED, f"a user cannot open a page: {page}", "Read Gitea's log."
            )
        if page.status == _OK:
            advice = "Check which identity provider group grants administrator access in Gitea."
            yield self.session.finding(NOT_REFUSED, "another user can open a private repository", advice)
