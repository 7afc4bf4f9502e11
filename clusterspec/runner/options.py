"""Declares the pytest options of a run and validates them before anything is built."""

import argparse
import contextlib
import ctypes
import dataclasses
import os
import shlex
import shutil
import signal
import sys
import tempfile
import threading
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.core import paths, suites
from clusterspec.lab.artifacts.tools import add_tools_to_path
from clusterspec.probes.waiting import pause
from clusterspec.reports.record import gitignore, store
from clusterspec.runner.collection import layout
from clusterspec.runner.loading import modules
from clusterspec.target import credentials
from clusterspec.target.consent import PLAN_OPTION, Consent
from clusterspec.target.inventory import InventoryErrors, ParsedInventory, load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.private_ca import trust_ca
lazy from clusterspec.bootstrap.rebuild import start
lazy from clusterspec.bootstrap.throwaway import settings
lazy from clusterspec.lab.variants import composition
lazy from clusterspec.probes.browser import launch

SPECIFICATION = "steps"
"""The folder of the step modules; everything else that pytest collects is an ordinary test."""


@dataclass(frozen=True, slots=True)
class Settings:
    """The options of one run.

    Attributes:
        root: The pytest root directory.
        provider: The value of ``--target``, or None to use the inventory's provider.
        keep: Whether to keep the lab after the run.
        confirmed: The name of the cluster that the user allows this run to disrupt (``--confirm-target``).
        faults: The names of the faults to inject.
        out: The directory for saved runs.
        run_id: The same in all processes of the run.
        worker: The xdist worker id; empty in the controller.
        plan: The hash of the Terraform plan that the user has confirmed.
        secrets: How much the plan of a rebuild may read from Secrets (``--read-secrets``).
    """

    root: Path
    inventory: Path
    provider: str | None
    keep: bool
    confirmed: str | None
    faults: tuple[str, ...]
    out: Path
    keeps_report: bool
    run_id: str
    worker: str = ""
    plan: str | None = None
    secrets: SecretDetail = "referenced"

    @property
    def rebuild(self) -> Consent | None:
        """The user's confirmations for rebuilding a real cluster; None without ``--target=terraform``."""
        consent = Consent(
            self.confirmed, self.plan, inventory=self.inventory, secrets=self.secrets, by_pytest=True
        )
        return consent if self.provider == "terraform" else None

    @property
    def folder(self) -> Path:
        """The folder of this run."""
        return store.run_folder(self.out, self.run_id)

    @property
    def is_controller(self) -> bool:
        """Whether this is the main process, which builds the target, records the run and decides its result."""
        return not self.worker


_PR_SET_PDEATHSIG = 1

_LAST_FAILED_PLUGIN = "lfplugin-collwrapper"

SETTINGS = pytest.StashKey[Settings]()
INVENTORY = pytest.StashKey[ParsedInventory]()
_HAS_OLD_CLUSTER = pytest.StashKey[bool]()


def parse_path(text: str) -> Path:
    """The path of an option. The shell does not expand ``~`` in ``--option=~/file``."""
    return Path(os.path.expanduser(text))  # noqa: PTH111 - Path.expanduser fails for an unknown user


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options.

    A path outside the checkout needs the form ``--inventory=PATH``: pytest searches for its configuration before
    it knows these options, and would mistake a separate argument for a test path.
    """
    group = parser.getgroup("clusterspec", "the cluster under test")
    group.addoption(
        "--inventory",
        type=parse_path,
        metavar="PATH",
        help="the inventory file (default: inventory.toml of your suite, or the lab's)",
    )
    group.addoption(
        "--suite",
        type=parse_path,
        metavar="PATH",
        help="the folder with your own scenarios (default: next to the inventory)",
    )
    group.addoption(
        "--kubeconfig",
        type=parse_path,
        metavar="PATH",
        help="the kubeconfig file (default: from the inventory)",
    )
    group.addoption("--context", metavar="NAME", help="the kubeconfig context (default: from the inventory)")
    group.addoption(
        "--scenario",
        action="append",
        default=[],
        metavar="NAME",
        help="run only the scenarios with this id, feature or category (repeatable)",
    )
    group.addoption(
        "--target",
        choices=("lab", "existing", "terraform", "throwaway"),
        help="build the lab, attach to a running cluster, also rebuild it, or bootstrap your repository on a new "
        "cluster (default: the inventory's provider)",
    )
    group.addoption(
        "--application",
        dest="applications",
        action="append",
        default=[],
        metavar="NAME",
        help="with --target=throwaway: deploy and test only this application, with its prerequisites (repeatable)",
    )
    group.addoption(
        "--changed-since",
        metavar="REF",
        help="with --target=throwaway: select the applications whose rendered manifests differ from this Git revision",
    )
    group.addoption(
        "--upgrade-from",
        metavar="REF",
        help="with --target=throwaway: deploy the changed applications as they are at this Git revision, then apply "
        "the working tree, and check that they still work and have their data",
    )
    group.addoption(
        "--variant",
        dest="lab_variants",
        action="append",
        default=[],
        metavar="NAME",
        help="a variant of the lab, such as minimal (repeatable)",
    )
    group.addoption("--keep", action="store_true", help="keep the lab or the throwaway cluster after the run")
    group.addoption(
        "--confirm-target",
        metavar="NAME",
        help="name of a cluster, other than the lab, that this run may break or rebuild",
    )
    group.addoption(
        PLAN_OPTION,
        metavar="SHA256",
        help="with --target=terraform: the hash of the plan that the first run printed",
    )
    group.addoption(
        "--fault",
        action="append",
        default=[],
        metavar="NAME",
        help="inject this fault for the whole run, or after its rebuild (repeatable)",
    )
    group.addoption(
        "--lab-name",
        metavar="NAME",
        help="name of the lab, to run several labs from one checkout (or set CLUSTERSPEC_LAB_NAME)",
    )
    group.addoption(
        "--run-dir", type=parse_path, metavar="PATH", help="the folder for saved runs (default: reports/out)"
    )
    group.addoption(
        "--repository",
        type=parse_path,
        metavar="PATH",
        help="the Git checkout for repository checks (-m decision)",
    )
    group.addoption(
        "--waivers",
        type=parse_path,
        metavar="PATH",
        help="the file of known violations (default: clusterspec-waivers.toml in the repository)",
    )
    group.addoption(
        "--sarif",
        type=parse_path,
        metavar="PATH",
        help="write the findings of repository checks as SARIF 2.1.0",
    )
    group.addoption(
        "--annotations",
        choices=("github",),
        help="print the findings of repository checks as annotations for this CI service",
    )
    # pytest-playwright declares --headed and --slowmo, and may be installed too.
    group.addoption("--browser-headed", action="store_true", help="show the browser's windows")
    group.addoption(
        "--browser-slowmo", type=int, metavar="MS", help="delay each browser action by this many milliseconds"
    )
    group.addoption(
        "--report",
        action=argparse.BooleanOptionalAction,
        default=True,
        help="write the run's record and report",
    )


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Store the settings of the run. Raises ``pytest.UsageError`` for options that make results unreliable."""
    _reject_unsafe_options(config)
    worker_input: dict[str, Any] = getattr(config, "workerinput", {})
    # Workers and other child processes inherit the lab's name.
    if name := config.getoption("lab_name"):
        os.environ["CLUSTERSPEC_LAB_NAME"] = name
    add_tools_to_path()
    _check_browser_options(config)
    _check_application_options(config)
    if worker_input:
        die_with_the_parent()
    inventory_file = _choose_inventory(config)
    keeps_report = bool(config.getoption("report"))
    out = config.getoption("run_dir") or paths.default_runs_dir(config.rootpath)
    if not keeps_report:
        out = Path(worker_input.get("clusterspec_out") or tempfile.mkdtemp(prefix="clusterspec-run-"))
    config.stash[SETTINGS] = Settings(
        root=config.rootpath,
        inventory=inventory_file,
        provider=config.getoption("target"),
        keep=bool(config.getoption("keep")),
        confirmed=config.getoption("confirm_target"),
        plan=config.getoption("confirm_plan"),
        secrets=config.getoption("read_secrets", None) or "referenced",
        faults=tuple(config.getoption("fault") or ()),
        out=Path(out).absolute(),
        keeps_report=keeps_report,
        run_id=worker_input.get("clusterspec_run") or store.new_run_id(),
        worker=worker_input.get("workerid", ""),
    )


def _choose_inventory(config: pytest.Config) -> Path:
    """Return the run's inventory file, with the lab variants of the command line applied."""
    file: Path = config.getoption("inventory") or layout.get_default_inventory(config)
    if not (variants := config.getoption("lab_variants")):
        return file
    try:
        if load(file, note=lambda _: None).cluster.provider != "lab":
            raise pytest.UsageError(
                f"--variant applies only to the lab, but {file} describes another cluster"
            )
        return composition.compose_inventory(variants, file)
    except (UserError, InventoryErrors) as error:
        raise pytest.UsageError(str(error)) from None


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Send the run's id and folder to each worker."""
    run_settings = get_settings(node.config)
    node.workerinput["clusterspec_run"] = run_settings.run_id
    node.workerinput["clusterspec_out"] = str(run_settings.out)
    node.workerinput["clusterspec_has_old_cluster"] = has_old_cluster(node.config)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Read the inventory before a worker starts, if the specification is to run."""
    config = session.config
    if is_specification_run(config):
        get_inventory(config)
        if get_settings(config).keeps_report and not config.option.collectonly:
            gitignore.create_ignored_folder(get_settings(config).out)
        # --lf would collect only files with failures; it still deselects what passed.
        if config.pluginmanager.hasplugin(_LAST_FAILED_PLUGIN):
            config.pluginmanager.unregister(name=_LAST_FAILED_PLUGIN)


def _reject_unsafe_options(config: pytest.Config) -> None:
    """Refuse options that remove assertions, or a plugin of this project."""
    if config.getoption("assertmode", "plain") == "plain":
        raise pytest.UsageError(
            "--assert=plain removes the observed values from failure messages: omit this option"
        )
    if blocked := [name for name in modules.REQUIRED_MODULES if config.pluginmanager.is_blocked(name)]:
        raise pytest.UsageError(
            f"clusterspec requires the plugin {', '.join(blocked)}: leave out -p no:{blocked[0]}"
        )


def _check_application_options(config: pytest.Config) -> None:
    has_names, has_revision = (
        bool(config.getoption("applications")),
        config.getoption("changed_since") is not None,
    )
    if config.getoption("upgrade_from") is not None:
        if config.getoption("target") != "throwaway":
            raise pytest.UsageError("--upgrade-from needs --target=throwaway")
        if has_revision:
            raise pytest.UsageError(
                "--upgrade-from selects the changed applications itself: leave out --changed-since"
            )
        if config.getoption("numprocesses", default=None):
            raise pytest.UsageError("--upgrade-from runs each scenario twice, in one process: leave out -n")
    if has_names and has_revision:
        raise pytest.UsageError("--application and --changed-since both select applications: leave out one")
    if (has_names or has_revision) and config.getoption("target") != "throwaway":
        raise pytest.UsageError(
            f"{'--application' if has_names else '--changed-since'} needs --target=throwaway"
        )


def _check_browser_options(config: pytest.Config) -> None:
    if (delay := config.getoption("browser_slowmo") or 0) < 0:
        raise pytest.UsageError(f"the delay of browser actions is {delay} ms; it must be at least 0")
    if config.getoption("browser_headed") and (obstacle := launch.describe_obstacle(headed=True)):
        raise pytest.UsageError(obstacle)


@pytest.hookimpl(trylast=True)
def pytest_unconfigure(config: pytest.Config) -> None:
    """Remove the temporary run folder of a ``--no-report`` run."""
    run_settings = config.stash.get(SETTINGS, None)
    if run_settings is not None and run_settings.is_controller and not run_settings.keeps_report:
        shutil.rmtree(run_settings.out, ignore_errors=True)


def die_with_the_parent() -> None:
    """Arrange for this worker to be killed when its parent exits, so that it stops changing the cluster."""
    if prctl := getattr(ctypes.CDLL(None, use_errno=True), "prctl", None):
        prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
        return
    parent_pid = os.getppid()

    def watch() -> None:
        while os.getppid() == parent_pid:
            pause(0.2)
        os.kill(os.getpid(), signal.SIGKILL)

    threading.Thread(target=watch, daemon=True, name="parent watchdog").start()


def get_settings(config: pytest.Config) -> Settings:
    """The options of this run."""
    if SETTINGS not in config.stash:
        raise pytest.UsageError(f"clusterspec requires the plugin {__name__}: leave out -p no:{__name__}")
    return config.stash[SETTINGS]


def get_inventory(config: pytest.Config) -> ParsedInventory:
    """Return the inventory with ``--target`` applied. Raises ``pytest.UsageError`` with all errors in the file."""
    if INVENTORY not in config.stash and get_settings(config).provider == "throwaway":
        config.stash[INVENTORY] = _load_for_throwaway(config)
    if INVENTORY not in config.stash:
        run_settings = get_settings(config)
        try:
            # Repository checks read only files, so the cluster's kubeconfig need not exist.
            destroyed = config.option.markexpr == "decision" or not has_old_cluster(config)
            loaded = (
                load(run_settings.inventory, destroyed=destroyed)
                if run_settings.is_controller
                # By now the controller may have destroyed the cluster, and with it the kubeconfig.
                else load(
                    run_settings.inventory,
                    destroyed=destroyed or bool(run_settings.rebuild),
                    note=lambda _: None,
                )
            )
        except InventoryErrors as error:
            raise pytest.UsageError(str(error)) from None
        if run_settings.provider:
            # Apart from the rebuild, --target=terraform behaves like an existing cluster.
            provider = "lab" if run_settings.provider == "lab" else "existing"
            cluster = dataclasses.replace(loaded.cluster, provider=provider)
            loaded = dataclasses.replace(loaded, cluster=cluster)
        _trust_inventory_ca(config, loaded)
        config.stash[INVENTORY] = _apply_kubeconfig_options(config, loaded)
    return config.stash[INVENTORY]


def has_old_cluster(config: pytest.Config) -> bool:
    """Return False if ``--target=terraform`` found the cluster destroyed, or its rebuild interrupted, at the start."""
    run_settings = get_settings(config)
    if not run_settings.rebuild or run_settings.worker:
        return getattr(config, "workerinput", {}).get("clusterspec_has_old_cluster", True)
    if _HAS_OLD_CLUSTER not in config.stash:
        try:
            inventory = load(run_settings.inventory, destroyed=True, note=lambda _: None)
            config.stash[_HAS_OLD_CLUSTER] = start.has_old_cluster(inventory, run_settings.plan)
        except (UserError, InventoryErrors) as error:
            raise pytest.UsageError(str(error)) from None
    return config.stash[_HAS_OLD_CLUSTER]


def _load_for_throwaway(config: pytest.Config) -> ParsedInventory:
    run_settings = get_settings(config)
    for option in ("kubeconfig", "context", "fault"):
        if config.getoption(option):
            raise pytest.UsageError(f"--target=throwaway creates its own cluster: leave out --{option}")
    try:
        # The files of production, such as its kubeconfig, need not exist.
        production = load(run_settings.inventory, destroyed=True, note=lambda _: None)
        return settings.derive_inventory(production, settings.get_workspace(run_settings.run_id))
    except (UserError, InventoryErrors) as error:
        raise pytest.UsageError(str(error)) from None


def _trust_inventory_ca(config: pytest.Config, loaded: ParsedInventory) -> None:
    stack = contextlib.ExitStack()
    config.add_cleanup(stack.close)
    try:
        stack.enter_context(trust_ca(loaded.cluster.ca_file))
    except UserError as problem:
        raise pytest.UsageError(str(problem)) from None


def may_write(config: pytest.Config) -> bool:
    """Return whether the run may change the cluster: the user must have chosen which cluster it is."""
    return get_inventory(config).names_cluster and not config.getoption("implicit_context", default=False)


def _apply_kubeconfig_options(config: pytest.Config, loaded: ParsedInventory) -> ParsedInventory:
    """The inventory with the kubeconfig and the context of the command line, which must exist."""
    file, context = config.getoption("kubeconfig"), config.getoption("context")
    if not (file or context):
        return credentials.apply_kubeconfig_overrides(loaded)
    if loaded.cluster.provider == "lab":
        raise pytest.UsageError(
            "--kubeconfig and --context need the inventory of your cluster: the current inventory describes the lab"
        )
    try:
        overridden = credentials.apply_kubeconfig_overrides(loaded, file, context)
        credentials.load_kube_context(overridden)
    except UserError as problem:
        raise pytest.UsageError(str(problem)) from None
    return overridden


def is_specification_run(config: pytest.Config) -> bool:
    """Whether the command line selects scenarios."""
    return any(
        requested.is_relative_to(folder) or folder.is_relative_to(requested)
        for folder in _list_suite_folders(config)
        for requested in list_requested_paths(config)
    )


def is_full_collection(config: pytest.Config) -> bool:
    """Whether the whole specification is collected, even if a part is then deselected."""
    ignored_paths = config.getoption("ignore") or config.getoption("ignore_glob")
    return not ignored_paths and all(
        any(map(folder.is_relative_to, list_requested_paths(config)))
        for folder in _list_suite_folders(config)
    )


def _list_suite_folders(config: pytest.Config) -> list[Path]:
    return [folder.resolve() for suite in layout.list_active_suites(config) for folder in suite.folders]


def list_requested_paths(config: pytest.Config) -> list[Path]:
    """The files and folders on the command line; a single test counts as a path inside its file."""
    return [
        (config.invocation_params.dir / argument.partition("::")[0]).resolve() for argument in config.args
    ]


def describe_selection(config: pytest.Config) -> str:
    """Return the options that restrict the selection, or the whole command line if none is recognised."""
    # The last two are those of pytest-split.
    value_options = {"-m": "markexpr", "-k": "keyword", "--splits": "splits", "--group": "group"}
    words = [
        f"{flag} {value}"
        for flag, name in value_options.items()
        if (value := config.getoption(name, default=None))
    ]
    flags = ("lf", "stepwise", "without-refresh", "touched")
    words += [f"--{flag}" for flag in flags if config.getoption(flag.replace("-", "_"), default=False)]
    words += [f"--scenario={argument}" for argument in config.getoption("scenario") or ()]
    words += [
        f"--application={argument}" for argument in config.getoption("applications", default=None) or ()
    ]
    words += [f"--ignore={argument}" for argument in config.getoption("ignore") or ()]
    words += [f"--ignore-glob={argument}" for argument in config.getoption("ignore_glob") or ()]
    words += [f"--deselect {argument}" for argument in config.getoption("deselect") or ()]
    if not is_full_collection(config) and config.args_source is config.ArgsSource.ARGS:
        words += config.args
    return " ".join(words) or shlex.join(get_user_arguments(config)) or "by a plugin"


def get_user_arguments(config: pytest.Config) -> list[str]:
    """Return pytest's arguments without the ones that the clusterspec command adds."""
    arguments = [str(argument) for argument in config.invocation_params.args]
    added_options = suites.pytest_options()
    return arguments[len(added_options) :] if arguments[: len(added_options)] == added_options else arguments


def format_command_line(config: pytest.Config) -> str:
    """The command line of the run."""
    program = Path(sys.argv[0])
    if program.name == "clusterspec" or program.parts[-2:] == ("clusterspec", "__main__.py"):
        return shlex.join(["clusterspec", *sys.argv[1:]])
    return shlex.join(["pytest", *get_user_arguments(config)])


@pytest.fixture(scope="session")
def nonce(pytestconfig: pytest.Config) -> str:
    """Six hexadecimal digits that are unique to this run: the end of its id."""
    return get_settings(pytestconfig).run_id.rpartition("-")[2]
