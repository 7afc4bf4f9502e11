"""What a user does with a repository in Gitea, besides git. A request that fails raises `Found`."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from dataclasses import dataclass, replace
from urllib.parse import quote, urlsplit

from clusterspec.applications.session import NOT_REFUSED, Session
from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Rule
from clusterspec.probes.oidc.walk import Page, Walker
from clusterspec.probes.web.rules import UNANSWERED

CLONE_URL_WRONG = Rule(
    "CloneUrlWrong",
    summary="Gitea tells users to clone from another address than its own.",
    remediation="Correct ROOT_URL in [server].",
    failing="`ROOT_URL` is still `http://localhost:3000`.",
    harmless="Its address for SSH has another host.",
    former_reasons=("WrongAddress",),
)
PUSH_NOT_SHOWN = Rule(
    "PushNotShown",
    summary="Gitea accepts a push, and does not show it.",
    remediation="Check that its Git hooks run: they exist, and their volume is not mounted noexec.",
    failing="Its volume is mounted `noexec`, so its hooks do not run.",
    harmless="The commit appears some seconds after the push.",
)
WRONG_CONTENT = Rule(
    "WrongContent",
    summary="Gitea answers a request for a file or an archive with something else.",
    remediation="Check what its proxy caches or rewrites.",
    failing="A proxy answers with a cached login page.",
    harmless="The file's name has a space and a `#`, and the file comes back whole.",
)


_BRANCH, _FILE, _TEXT = "topic/notes", "docs/notes #1.txt", b"written in Gitea\n"
"""Names that a path has only encoded."""
_GZIP = b"\x1f\x8b"
_OK = 200


@dataclass(frozen=True, slots=True)
class Hosted:
    """A repository in its owner's session. url: by which it was pushed."""

    session: Session
    url: str

    @property
    def _name(self) -> str:
        return urlsplit(self.url).path.removesuffix(".git")

    @property
    def _api(self) -> str:
        return f"/api/v1/repos{self._name}"

    def unshown(self, commit: str) -> Iterator[Finding]:
        """Yield that Gitea does not know of a push. It learns of one by a Git hook, moments later."""
        shown = self.session.reads("open a repository", "GET", self._api)
        if shown.get("clone_url") != self.url:
            said = f"it tells users to clone {shown.get('clone_url')}, and not {self.url}"
            yield self.session.finding(CLONE_URL_WRONG, said)
        branches = self.session.does("list branches", "GET", f"{self._api}/branches")
        if shown.get("empty") or commit not in branches.text:
            yield self.session.finding(PUSH_NOT_SHOWN, "it accepts a push, and does not show it")

    def edit(self) -> Iterator[Finding]:
        """Commit a file to a new branch as the editor does; yield that it, or an archive, comes back wrong."""
        file, branch = quote(_FILE), quote(_BRANCH, safe="")
        asked = {"content": base64.b64encode(_TEXT).decode(), "branch": "main", "new_branch": _BRANCH}
        self.session.does("commit a file", "POST", f"{self._api}/contents/{file}", asked)
        self.session.does("open a branch", "GET", f"{self._api}/branches/{branch}")
        raw = self.session.does("read a file", "GET", f"{self._api}/raw/{file}?ref={branch}")
        archive = self.session.does("download an archive", "GET", f"{self._api}/archive/main.tar.gz")
        if raw.body != _TEXT or not archive.body.startswith(_GZIP):
            said = "a file or an archive is answered with something else"
            yield self.session.finding(WRONG_CONTENT, said)

    def openings(self, other: Walker) -> Iterator[Finding]:
        """Yield that a visitor can clone or read it, or that it opens in the session of another user."""
        visitor, advice = (
            replace(self.session, headers={}),
            "Check that its proxy adds no identity to requests.",
        )
        refs = f"{self._name}.git/info/refs?service=git-upload-pack"
        self.session.does("clone a repository", "GET", refs)
        yield from visitor.unrefused("a visitor", "clone a private repository", "GET", refs, advice)
        yield from visitor.unrefused("a visitor", "read a private repository", "GET", self._api, advice)
        page = other.get(f"https://{self.session.host}{self._name}")
        if not isinstance(page, Page):
            raise self.session.found(UNANSWERED, f"a user cannot open a page: {page}", "Read its log.")
        if page.status == _OK:
            advice = "Check which group of the identity provider makes administrators."
            yield self.session.finding(NOT_REFUSED, "another user can open a private repository", advice)
