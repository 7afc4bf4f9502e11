"""Lets pytest find the test suites of a run from any directory, without a configuration file.

pytest supports only one root directory, one base directory for features and one top-level conftest, and neither the
built-in suite nor the user's need be below that root. The workarounds require pytest internals and are confined to this
module.
"""
# pyright: reportPrivateUsage=false
# ruff: noqa: SLF001

import glob
import importlib
import os
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
from _pytest.config import ConftestImportFailure
from _pytest.nodeid import NodeId
from pytest_bdd import exceptions, scenario
from pytest_bdd.feature import get_feature
from pytest_bdd.scenario import get_python_name_generator

from clusterspec.core import paths, suites
from clusterspec.core.suites import Suite

SUITES = pytest.StashKey[tuple[Suite, ...]]()
_ACTIVE_SUITES = pytest.StashKey[tuple[Suite, ...]]()
_SETTINGS = {"strict_markers": True, "truncation_limit_lines": 0, "truncation_limit_chars": 0}
"""The pyproject.toml settings that affect verdicts and their messages."""
_MAX_DEPTH = 100


def get_suites(config: pytest.Config) -> tuple[Suite, ...]:
    """Return the built-in suite, followed by the user's suite if there is one. Raises ``pytest.UsageError``."""
    if SUITES not in config.stash:
        user_suite = _find_user_suite(config)
        specification = Suite(config.rootpath if _is_in_checkout(config) else paths.ROOT)
        user_suites = [Suite(user_suite.resolve(), own=True)] if user_suite else []
        config.stash[SUITES] = (specification, *user_suites)
    return config.stash[SUITES]


def list_active_suites(config: pytest.Config) -> tuple[Suite, ...]:
    """Return the suites that a full run collects. Without a cluster or a repository, that is only the user's."""
    if _ACTIVE_SUITES not in config.stash:
        all_suites = get_suites(config)
        inventory = config.getoption("inventory") or get_default_inventory(config)
        is_user_suite_only = (
            all_suites[-1].own
            and not (config.getoption("target") or config.getoption("repository"))
            and suites.lacks_cluster(inventory)
        )
        config.stash[_ACTIVE_SUITES] = all_suites[-1:] if is_user_suite_only else all_suites
    return config.stash[_ACTIVE_SUITES]


def find_suite(config: pytest.Config, path: Path) -> Suite | None:
    """The suite of a feature or step module."""
    return next((suite for suite in get_suites(config) if suite.has(path)), None)


def root_of(config: pytest.Config, path: Path) -> Path:
    """Return the folder that paths in messages and records are relative to."""
    return (find_suite(config, path) or get_suites(config)[0]).root


def get_default_inventory(config: pytest.Config) -> Path:
    """Return the default inventory: the one in the user's suite, or else the lab's."""
    suite = get_suites(config)[-1]
    if config.getoption("lab_variants", default=None) and not (suite.root / suites.INVENTORY).exists():
        suite = get_suites(config)[0]
    return suite.root / (suites.INVENTORY if suite.own else "inventories/lab.toml")


def _is_in_checkout(config: pytest.Config) -> bool:
    return config.inipath == config.rootpath / "pyproject.toml" and suites.is_checkout(config.rootpath)


def _find_user_suite(config: pytest.Config) -> Path | None:
    suite_option, inventory = config.getoption("suite"), config.getoption("inventory")
    if suite_option is not None:
        if not suites.is_own(suite_option):
            raise pytest.UsageError(
                f"--suite: {suite_option} has no conftest.py that loads the plugin {suites.PLUGIN}; "
                "`clusterspec init` writes one"
            )
        return suite_option
    loaded = (Path(str(conftest.__file__)).parent for conftest in config.pluginmanager._conftest_plugins)
    inventory_suite = suites.find_inventory_suite(inventory) if inventory else None
    return inventory_suite or min(filter(suites.is_own, loaded), default=None)


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Apply the pytest settings of a checkout's pyproject.toml, and resolve the paths to collect."""
    all_suites = get_suites(config)
    config.option.importmode = "importlib"
    for suite in all_suites:
        config.addinivalue_line("python_files", f"{glob.escape(str(suite.steps))}/*.py")
    if not _is_in_checkout(config):
        config._inicache.update(_SETTINGS)
    if config.args_source is config.ArgsSource.ARGS:
        config.args = [path for argument in config.args for path in _resolve_argument(config, argument)]
    elif features := _find_selected_features(config):
        config.args = [path for feature in features for path in _resolve_argument(config, str(feature))]
    elif all_suites[-1].own or not _is_in_checkout(config):
        config.args = [str(path) for suite in list_active_suites(config) for path in suite.folders]
    if all_suites[-1].own:
        _load_conftest(config, all_suites[-1].root)


def _find_selected_features(config: pytest.Config) -> list[Path]:
    """Return the feature files that ``--scenario`` selects, so that no others are loaded.

    If a name is unknown, return an empty list: the error message needs all scenarios to suggest a correction.
    """
    selectors: list[str] = config.getoption("scenario") or []
    files_per_name = [
        [file for suite in list_active_suites(config) for file in suites.find_feature_files(selector, suite)]
        for selector in selectors
    ]
    if not all(files_per_name):
        return []
    return list(dict.fromkeys(file for files in files_per_name for file in files))


def _resolve_argument(config: pytest.Config, argument: str) -> Iterable[str]:
    """Return the paths to collect for a command-line argument. A feature maps to its step module, if any."""
    file, colons, test = argument.partition("::")
    path = suites.resolve_path(config.invocation_params.dir / os.path.expanduser(file))  # noqa: PTH111 - it never fails
    specification = get_suites(config)[0]
    if not path.exists() and Path(f"{path}.feature").is_file():
        path = Path(f"{path}.feature")
    if not path.exists():
        # Outside a checkout, resolve "steps/dns" and pytest node ids against the installed package.
        packaged_path = specification.root / file.removeprefix("clusterspec/")
        path = packaged_path if specification.has(packaged_path) and packaged_path.exists() else path
    suite = find_suite(config, path)
    if suite is None or not path.exists():
        return [argument]
    if path.is_relative_to(suite.steps):
        return [argument if _is_in_checkout(config) and not suite.own else f"{path}{colons}{test}"]
    step_module = (
        suite.get_step_module(path) if path.is_file() else suite.steps / path.relative_to(suite.features)
    )
    collected = [step_module] if step_module.exists() else []
    if suite.own and (path.is_dir() or not collected):
        collected.insert(0, path)
    return [f"{collect_path}{colons}{test}" for collect_path in collected] or [argument]


def _load_conftest(config: pytest.Config, root: Path) -> None:
    """Load the user's conftest as a top-level conftest, and let the user's step modules import each other."""
    plugin_manager = config.pluginmanager
    plugin_manager._noconftest = False
    # pytest would also read the folders, and load the conftests, that lie between the suites.
    roots = [*(suite.root for suite in get_suites(config)), *filter(None, [plugin_manager._confcutdir])]
    plugin_manager._is_in_confcutdir = lambda path: any(map(path.is_relative_to, roots))
    # Without this flag, pytest rejects a conftest with pytest_plugins once configuration has begun.
    plugin_manager._using_pyargs = True
    if str(root) not in sys.path:
        sys.path.append(str(root))
    try:
        plugin_manager._loadconftestmodules(
            root, "importlib", config.rootpath, consider_namespace_packages=False
        )
    except ConftestImportFailure as failure:
        raise pytest.UsageError(f"a conftest cannot be imported: {failure}") from None


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> None:
    """Refuse a folder that is nested too deeply for pytest's recursion."""
    suite = find_suite(config, collection_path)
    if suite and len(collection_path.parts) - len(suite.root.parts) > _MAX_DEPTH:
        start = Path(*collection_path.parts[: len(suite.root.parts) + 2])
        raise pytest.Collector.CollectError(f"{start} is nested more than {_MAX_DEPTH} levels deep")


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    """Create the collector of a step module, with a node id that is independent of the suite's location."""
    suite = find_suite(parent.config, module_path)
    if suite is None:
        return None
    kind = BuiltinSteps if suite.root == paths.ROOT else pytest.Module
    return kind.from_parent(parent, path=module_path, nodeid=_make_node_id(parent.config, suite, module_path))


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    """Collect a user's feature file that has no step module."""
    suite = find_suite(parent.config, file_path)
    if suite is None or not suite.own or file_path.suffix != ".feature":
        return None
    if not file_path.is_relative_to(suite.features) or suite.get_step_module(file_path).is_file():
        return None
    return Feature.from_parent(parent, path=file_path, nodeid=_make_node_id(parent.config, suite, file_path))


def _make_node_id(config: pytest.Config, suite: Suite, path: Path) -> NodeId:
    """Return a node id. Shipped modules get a prefix, because the user's suite may use the same file names."""
    prefix = "" if suite.own or suite.root == config.rootpath else "clusterspec/"
    return NodeId(path=f"{prefix}{path.relative_to(suite.root).as_posix()}")


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Make ``scenarios("dns/zone.feature")`` resolve against the suite of the module that is being collected."""
    if isinstance(collector, pytest.Module) and (suite := find_suite(collector.config, collector.path)):
        collector.config._inicache["bdd_features_base_dir"] = str(suite.features)


class BuiltinSteps(pytest.Module):
    """A built-in step module. By its path, pytest would import it as `steps`, which is the user's package."""

    def _getobj(self) -> ModuleType:
        parts = self.path.relative_to(paths.ROOT).with_suffix("").parts
        return importlib.import_module(".".join(("clusterspec", *parts)))


class Feature(pytest.Module):
    """A generated test module for a feature that uses only shared steps."""

    def _getobj(self) -> ModuleType:
        module = ModuleType(self.path.stem)
        module.__file__ = str(self.path)
        for title in self._titles():
            name = next(
                candidate for candidate in get_python_name_generator(title) if not hasattr(module, candidate)
            )
            setattr(module, name, scenario(str(self.path), title)(_make_test_function()))
        return module

    def _titles(self) -> Iterator[str]:
        try:
            yield from get_feature(str(self.path.parent), self.path.name).scenarios
        except exceptions.GherkinParseError, KeyError, UnicodeDecodeError:
            return  # `runner.linting.specification` reports the parse error with its file and line


def _make_test_function() -> Any:
    def test() -> None:
        """pytest-bdd runs the steps."""

    return test
