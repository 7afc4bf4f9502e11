"""The three repositories of the benchmark, each with a checkout.

The platform is the lab's own branch. The shop (a small web application) and the depot (for commits that Flux does not
apply, as in a suspended Kustomization) are further branches, each with a namespace.
"""

import json
import shutil
import sys
import time
import tomllib
from abc import ABC, abstractmethod
from collections.abc import Iterable
from pathlib import Path
from string import Template

import tomli_w

from bench.blind.lab import poll_until_clear, run
from bench.commits.cases import DEPOT, HARMFUL, HERE, PLATFORM, SHOP, Case, Edit
from bench.commits.workstation import Workstation
from clusterspec.check.drift import baseline
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.probes.waiting import Timeouts

NAMESPACES = {PLATFORM: "flux-system", SHOP: "commits", DEPOT: "commits-depot"}
SHOP_HOSTS = ("shop", "outlet")
JOURNEYS = {  # the commands of journeys.sh that must work while a repository is healthy
    PLATFORM: (
        *("website", "members_only", "vault", "registry", "name_server"),
        *("gitea_sign_in", "matrix_sign_in", "git_push"),
    ),
    SHOP: ("shop", "outlet", "items", "basket"),
    DEPOT: (),
}
NEIGHBOURS = {
    PLATFORM: (
        Edit(
            "k8s/test-app/site.yaml",
            "kind: Service\nmetadata: {",
            "kind: Service\nmetadata: {labels: {owner: web}, ",
        ),
        Edit("README", by="The platform.\n"),
    ),
    SHOP: tuple(
        Edit(file, "kind: Deployment\nmetadata: {", "kind: Deployment\nmetadata: {labels: {owner: shop}, ")
        for file in ("back/api.yaml", "front/web.yaml")
    ),
}
"""The harmless commits before and after a harmful one, in the same push."""
SUSPENDED = (
    *("kustomization/archive", "kustomization/production", "kustomization/foundation"),
    *("gitrepository/paused", "helmrelease/held"),
)
"""The depot's Flux objects that are suspended."""
_ORIGINAL = "refs/benchmark/original"
"""The ref that saves the platform's branch head during a run. It is on the Git server, so it survives a killed run."""


def flux_objects(name: str, **values: str) -> str:
    """Return the objects by which Flux applies the shop or the depot."""
    template = Template((HERE / f"{name}.flux.yaml").read_text(encoding="utf-8"))
    return template.substitute(
        values, namespace=NAMESPACES[name], branch=NAMESPACES[name], url=git_server.url()
    )


def with_shop(inventory: str) -> str:
    """Return the text of an inventory with the shop's services added."""
    tables = tomllib.loads(inventory)
    for host in SHOP_HOSTS:
        name = f"{host}.{tables['cluster']['domain']}"
        tables["services"][host] = {"namespace": NAMESPACES[SHOP], "host": name, "public_paths": ["/"]}
    return tomli_w.dumps(tables)


def with_unowned(inventory: str, namespace: str) -> str:
    """Return the text of an inventory with a namespace and its objects added to `gitops.unowned`."""
    tables = tomllib.loads(inventory)
    tables["gitops"]["unowned"] += [f"Namespace {namespace}", f"* {namespace}/*"]
    return tomli_w.dumps(tables)


class Repository(ABC):
    """Base class of the benchmark repositories. `remote` is the bare repository on the Git server."""

    def __init__(self, name: str, workstation: Workstation, remote: Path) -> None:
        self.name, self.workstation, self._remote = name, workstation, remote
        self.folder, self.namespace = workstation.folder / name, NAMESPACES[name]
        self.source, self.branch, self.scope = name, self.namespace, f"--namespace={self.namespace}"
        self.inventory = workstation.lab.inventory

    def git(self, *arguments: str) -> str:
        """Run git in the checkout. Raises `Failed`."""
        author = (
            "-c",
            "user.name=benchmark",
            "-c",
            "user.email=benchmark@example.org",
            "-c",
            "commit.gpgSign=false",
        )
        return run(["git", "-C", str(self.folder), *author, *arguments]).strip()

    def commit(self, title: str, edits: Iterable[Edit] = ()) -> str:
        """Apply the edits, commit all changes, and return the commit hash."""
        for edit in edits:
            edit.apply(self.folder)
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", title)
        return self.git("rev-parse", "HEAD")

    def commit_case(self, case: Case) -> str:
        """Commit a case and return its hash. A harmful one goes between the two `NEIGHBOURS`."""
        if case.kind != HARMFUL:
            return self.commit(case.name, case.edits)
        earlier, later = NEIGHBOURS[self.name]
        self.commit("name an owner", [earlier])
        commit = self.commit(case.name, case.edits)
        self.commit("describe it", [later])
        return commit

    def commit_revert(self, case: Case, before: str) -> None:
        """Commit the files of the commit `before` on top of the server's branch."""
        self.pull()
        self.git("read-tree", "--reset", "-u", before)
        self.commit(f"revert {case.name}")

    def pull(self) -> str:
        """Reset to the server's branch, which scenarios also push to, and return its commit."""
        self.git("fetch", "--quiet", str(self._remote), f"+{self.branch}:refs/remotes/origin/{self.branch}")
        self.git("reset", "--quiet", "--hard", f"origin/{self.branch}")
        return self.git("rev-parse", "HEAD")

    def push(self, also_told: str = "") -> str:
        """Push the branch, and return its head. `also_told` is another GitRepository to reconcile."""
        self.git("push", "--quiet", "--force", "--set-upstream", "origin", self.branch)
        self._request_reconcile(*filter(None, (self.source, also_told)))
        return self.git("rev-parse", "HEAD")

    def settle(self, commit: str, *, pods: bool = True) -> float:
        """See `Workstation.settle`."""
        return self.workstation.settle(self.scope, commit, self.source, pods=pods)

    @abstractmethod
    def open(self) -> None:
        """Create the checkout, and wait until Flux has applied it. Raises `Failed`."""

    @abstractmethod
    def close(self) -> None:
        """Leave the lab as it was, also after a killed run. Raises `Failed`."""

    def _kubectl(self, *arguments: str, stdin_text: str = "") -> str:
        return self.workstation.kubectl(f"--namespace={self.namespace}", *arguments, stdin_text=stdin_text)

    def _request_reconcile(self, *sources: str) -> None:
        """Request reconciliation directly, because the webhook needs the ingress, which some commits break."""
        annotation = f"reconcile.fluxcd.io/requestedAt={time.time()}"
        self._kubectl(
            "annotate",
            "--overwrite",
            "--field-manager=notification-controller",
            "gitrepository",
            *sources,
            annotation,
        )

    def _run_server_git(self, *arguments: str) -> str:
        return run(["git", f"--git-dir={self._remote}", *arguments]).strip()

    def _write_inventory(self, inventory: str) -> None:
        """Write this repository's inventory, with a copy of the lab's drift baseline."""
        accepted = baseline.locate_baseline(self.workstation.lab.inventory)
        self.inventory = self.workstation.folder / f"{self.name}.toml"
        self.inventory.write_text(inventory, encoding="utf-8")
        if accepted.exists():
            shutil.copy(accepted, baseline.locate_baseline(self.inventory))

    def _initialise(self) -> None:
        self.folder.mkdir(exist_ok=True)
        self.git("init", "--quiet", f"--initial-branch={self.branch}")
        # Like a real user's checkout, this one has the same remote URL as Flux.
        self.git("remote", "add", "origin", git_server.url())
        self.git("remote", "set-url", "--push", "origin", str(self._remote))


class Platform(Repository):
    """The repository that the lab runs on."""

    def __init__(self, name: str, workstation: Workstation, remote: Path) -> None:
        super().__init__(name, workstation, remote)
        self.source, self.branch, self.scope = self.namespace, git_server.BRANCH, "--all-namespaces"

    def open(self) -> None:
        """See `Repository`."""
        self._run_server_git("update-ref", _ORIGINAL, self.branch)
        self._initialise()
        self.settle(self.pull())
        self.git("branch", "--quiet", f"--set-upstream-to=origin/{self.branch}")
        self._warn(self.workstation.run_journey("leave && join"))  # recreate the test user
        self._write_inventory(self.workstation.lab.inventory.read_text(encoding="utf-8"))

    def close(self) -> None:
        """See `Repository`."""
        if original := self._run_server_git("for-each-ref", "--format=%(objectname)", _ORIGINAL):
            self._run_server_git("update-ref", f"refs/heads/{self.branch}", original)
            self._request_reconcile(self.source)
            self.settle(original)
            self._warn(poll_until_clear(lambda: self.workstation.run_journey("leave"), Timeouts(90, every=5)))
            self._run_server_git("update-ref", "-d", _ORIGINAL)

    @staticmethod
    def _warn(failure: str) -> None:
        """Warn that managing the test user failed. Only some journeys need it, so the run continues."""
        if failure:
            print(f"the journeys' user: {failure}", file=sys.stderr)  # noqa: T201


class Branch(Repository):
    """The shop or the depot."""

    def open(self) -> None:
        """See `Repository`."""
        kubectl, lab = self.workstation.kubectl, self.workstation.lab
        shutil.copytree(HERE / self.name, self.folder)
        self._initialise()
        first = self.commit(f"open the {self.name}")
        self.git("push", "--quiet", "--force", "--set-upstream", "origin", self.branch)
        key = json.loads(kubectl("--namespace=flux-system", "get", "secret/flux-system", "--output=json"))[
            "data"
        ]
        image = "--output=jsonpath={.items[0].spec.template.spec.containers[0].image}"
        objects = flux_objects(
            self.name,
            commit=first,
            domain=lab.domain,
            image=kubectl("--namespace=clusterspec-probe", "get", "daemonsets", image),
            other_url=git_server.url().replace(
                git_server.get_hostname(), str(self.workstation.lab_inventory.lab.parent)
            ),
        )
        kubectl("create", "namespace", self.namespace)
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "deploy-key"}, "data": key}
        self._kubectl("create", "--filename=-", stdin_text=json.dumps(secret))
        self._kubectl("create", "--filename=-", stdin_text=objects)
        self.workstation.settle(self.scope, first, "")
        if self.name == DEPOT:
            # Flux reverts fields that are owned by kubectl's default field managers.
            patch = (
                "--type=merge",
                '--patch={"spec": {"suspend": true}}',
                "--field-manager=flux-client-side-apply",
            )
            self._kubectl("patch", *SUSPENDED, *patch)
        text = with_unowned(lab.inventory.read_text(encoding="utf-8"), self.namespace)
        self._write_inventory(with_shop(text) if self.name == SHOP else text)

    def close(self) -> None:
        """See `Repository`."""
        self.workstation.kubectl(
            "delete", "namespace", self.namespace, "--ignore-not-found", "--timeout=240s"
        )
        self._run_server_git("update-ref", "-d", f"refs/heads/{self.branch}")


def create_repository(name: str, workstation: Workstation, remote: Path) -> Repository:
    """Return the platform, shop or depot repository."""
    return (Platform if name == PLATFORM else Branch)(name, workstation, remote)
