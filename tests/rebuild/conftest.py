"""An owner's repository with three layers, built once by its own procedure and copied for each test."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.bootstrap.rebuild import start, tool
from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
from clusterspec.bootstrap.rebuild.run import RebuildRun
from clusterspec.lab.artifacts import build
from clusterspec.lab.lab import REPOSITORY
from clusterspec.lab.layers import token
from clusterspec.target.consent import Consent
from clusterspec.target.events import NullListener, PhaseEvent
from clusterspec.target.inventory import ParsedInventory, load
from clusterspec.target.inventory.problem import UserError
from tests.rebuild.doubles import api
from tests.unit.target.test_existing import kubeconfig

HERE = Path(__file__).parent
MINIMAL = HERE.parent / "unit/target/inventory/good/minimal.toml"
NAME = "small"
LAYERS = ("00-persistent-auth", "01-infrastructure", "02-services")


@pytest.fixture(scope="session")
def tools(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with `tofu`; REBUILD_BINARY is the path of another version, or of Terraform."""
    folder = tmp_path_factory.mktemp("tools")
    other = os.environ.get("REBUILD_BINARY")
    (folder / "tofu").symlink_to(other or build.build_artifact("opentofu") / "tofu")
    return folder


@pytest.fixture(scope="session")
def built(tmp_path_factory: pytest.TempPathFactory, tools: Path) -> Path:
    """The repository `cluster`, its remote `origin.git`, and what its layers have made `outside`."""
    folder = tmp_path_factory.mktemp("owner")
    shutil.copytree(HERE / "owner", folder / "cluster")
    shutil.copy(REPOSITORY / "scripts/token-is-valid", folder / "cluster/scripts")
    (folder / "outside").mkdir()
    environment = {**tool.build_environment(os.environ), "PATH": f"{tools}:{os.environ['PATH']}"}

    def run(*argv: str) -> None:
        subprocess.run(argv, cwd=folder / "cluster", env=environment, check=True, capture_output=True)

    run("git", "init", "--quiet", "--initial-branch=main")
    run("git", "add", ".")
    run("git", "-c", "user.name=owner", "-c", "user.email=", "commit", "--quiet", "--message=The cluster")
    run("git", "clone", "--quiet", "--bare", ".", "../origin.git")
    run("git", "remote", "add", "origin", "../origin.git")
    run("git", "fetch", "--quiet")
    run("git", "branch", "--set-upstream-to=origin/main")
    for layer in LAYERS:
        run("tofu", f"-chdir=terraform/{layer}", "init", "-input=false")
    with token.serve_rotating_token(folder / "outside/token"):
        run("./enter", "./bootstrap.sh")
    (folder / "outside/runs").write_text("")
    run("git", "pull", "--quiet")
    return folder


class Collector(NullListener):
    """Collects the phases."""

    def __init__(self, seen: list[PhaseEvent]) -> None:
        self.seen = seen

    def finished(self, event: PhaseEvent) -> None:
        self.seen.append(event)


@dataclass(slots=True)
class Owner:
    """One copy. inventory_file: describes it; seen: the phases of its rebuilds; refuses: nothing may be destroyed."""

    folder: Path
    inventory_file: Path
    seen: list[PhaseEvent]
    refuses: bool = False

    @property
    def root(self) -> Path:
        return self.folder / "cluster"

    @property
    def outside(self) -> Path:
        return self.folder / "outside"

    @property
    def identity(self) -> str:
        return (self.outside / "identity").read_text().strip()

    def layer(self, number: int) -> Path:
        return self.root / "terraform" / LAYERS[number]

    def state(self, number: int) -> Path:
        return self.layer(number) / "terraform.tfstate"

    def inventory(self) -> ParsedInventory:
        return load(self.inventory_file)

    def edit(self, old: str, new: str) -> None:
        text = self.inventory_file.read_text()
        assert text.count(old) == 1, old
        self.inventory_file.write_text(text.replace(old, new))

    def planned(self) -> RebuildPlan:
        """Plan, as the first run does."""
        plans: list[RebuildPlan] = []

        def note(agreement: RebuildPlan) -> bool:
            plans.append(agreement)
            return False

        try:
            with start.rebuild(self.inventory(), Consent(NAME), NullListener(), note):
                pytest.fail("it may begin without consent")
        except UserError:
            if not plans:
                raise
        return plans[0]

    def rebuild(
        self, plan: str, *, resume: bool = False, name: str | None = NAME, grace: float = 900
    ) -> RebuildRun:
        """Do all phases."""
        consent = Consent(name, plan, resume=resume, inventory=self.inventory_file)
        with start.rebuild(self.inventory(), consent, Collector(self.seen)) as run:
            run.grace = grace
            run.run_phases((*run.destruction, *run.construction))
        return run

    def runs(self) -> int:
        """How often the procedure has begun."""
        return len((self.outside / "runs").read_text().split())

    def machines(self) -> list[str]:
        return sorted(path.name for path in self.outside.glob("machine-*"))


@pytest.fixture
def owner(built: Path, tools: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Owner]:
    """A cluster that runs, and can be destroyed."""
    shutil.copytree(built, tmp_path / "owner", symlinks=True)
    folder = tmp_path / "owner"
    for name in [name for name in os.environ if name.startswith(("TF_", "GIT_"))]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("PATH", f"{tools}:{os.environ['PATH']}")
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    file = tmp_path / "mine.toml"
    made = Owner(folder, file, [])
    text = MINIMAL.read_text().replace("10.0.", "127.0.")
    text = text.replace(
        'kubeconfig = "kubeconfig"', f'kubeconfig = "kubeconfig"\nidentity = "{made.identity}"'
    )
    file.write_text(text + (HERE / "rebuild.toml").read_text())
    with api.served(made.outside) as port, token.serve_rotating_token(made.outside / "token"):
        (tmp_path / "kubeconfig").write_text(kubeconfig(port))
        identity = made.identity
        yield made
        if made.refuses:
            assert (made.identity, made.machines()) == (identity, ["machine-1500", "machine-2000"])
