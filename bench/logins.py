"""Benchmark browser logins from the internet, and the time from an empty lab to the first login."""

import argparse
import statistics
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from bench import builds
from clusterspec.lab.units import discovery
from clusterspec.probes.browser import login
from clusterspec.probes.browser.outcomes import Landed
from clusterspec.probes.browser.providers import PROVIDERS
from clusterspec.probes.browser.session import Browser
from clusterspec.probes.browser.site import Site
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.target import credential_files
from clusterspec.target.events import PhaseEvent, read
from clusterspec.target.inventory import load
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.resources.people import create_user_factory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import Target

LOGINS = 20
"""Sign-ins of the same user at each application, after the first one."""
FIRST = "gitea"
"""The application whose unit is ready first, and the name of that unit."""


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Time repeated sign-ins of a new user at each application of a running lab."""
    if args.inventory is None:
        raise OSError("--inventory is missing")
    target = provider_for(load(args.inventory), ProviderOptions()).attach()
    timings: dict[str, float] = {}
    for party in target.inventory.relying_parties:
        first_seconds, *later_seconds = sign_ins(target, party, 1 + LOGINS)
        timings |= {
            f"{party}, first sign-in of a user, s": first_seconds,
            f"{party}, median of {LOGINS} more, s": statistics.median(later_seconds),
            f"{party}, 95th percentile, s": statistics.quantiles(later_seconds, n=20, method="inclusive")[-1],
        }
    yield timings


def first(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Time the first sign-in at a lab, and add it to the duration of the lab's full bootstrap."""
    if args.inventory is not None:
        target = provider_for(load(args.inventory), ProviderOptions()).attach()
        yield _time_first_login(target, args.inventory.parent)
    else:
        with builds.build_temporary_lab() as (provider, target):
            yield _time_first_login(target, provider.state)


def _time_first_login(target: Target, state: Path) -> Mapping[str, float]:
    (seconds,) = sign_ins(target, FIRST, 1)
    phases = select_full_build(read(state / "phases.jsonl"))
    start_time = min(phase.started for phase in phases.values())
    ready = {name: phase.started + phase.seconds - start_time for name, phase in phases.items()}
    needs = {definition.name: definition.needs for definition in discovery.discover()}
    unit = FIRST if FIRST in phases else f"{FIRST}_oidc"
    return {
        **{f"{name} ready, s": ready[name] for name in find_critical_path(phases, needs, unit)},
        "first user signed in, s": ready[unit] + seconds,
        "whole platform ready, s": max(ready.values()),
    }


def sign_ins(target: Target, party: str, number: int) -> Sequence[float]:
    """Seconds of each sign-in of one new user, each in a new browser context. Raises OSError if one fails."""
    inventory, internet = target.inventory, target.vantages["internet"]
    if inventory.identity is None:
        raise OSError("the inventory has no [identity]")
    client = inventory.relying_parties[party]
    site, provider = Site(client.login_start, client.role or ""), PROVIDERS[inventory.identity.kind]
    api = Api(target.kubeconfig, target.vantages["workstation"])
    with tempfile.TemporaryDirectory(prefix="clusterspec-bench-") as profile, ExitStack() as stack:
        file = partial(_credential, target, api, stack)
        test_users = create_user_factory(inventory, internet, file, RunIdentity("bench", party), _report)
        try:
            user = test_users.make()
            with Browser(Path(profile), inventory.public_roots) as browser:
                durations: list[float] = []
                for _ in range(number):
                    with browser.visitor(internet) as visitor:
                        password = user.password.reveal()
                        outcome = login.sign_in(
                            visitor, APPLICATIONS[party].pages, provider, site, user.username, password
                        )
                    if not isinstance(outcome, Landed):
                        raise OSError(f"the sign-in at {party} failed: {outcome}")
                    durations.append(outcome.seconds)
                return durations
        finally:
            test_users.remove()


def _credential(target: Target, api: Api, stack: ExitStack, name: str) -> Path:
    return credential_files.provide_file(target.inventory, api, name, stack)


def _report(text: str) -> None:
    print(f"  {text}", file=sys.stderr)  # noqa: T201 - a command writes to the terminal


def select_full_build(phases: Iterable[PhaseEvent]) -> Mapping[str, PhaseEvent]:
    """The phases of the last bootstrap from nothing, by unit: the build with the most units."""
    by_build: dict[str, dict[str, PhaseEvent]] = {}
    for phase in phases:
        by_build.setdefault(phase.build, {})[phase.unit] = phase
    return max(by_build.values(), key=len)


def find_critical_path(
    phases: Mapping[str, PhaseEvent], needs: Mapping[str, Sequence[str]], unit: str
) -> Iterator[str]:
    """The critical path to a unit, in order: of its dependencies, the one that was ready last."""
    dependencies = [name for name in needs.get(unit, ()) if name in phases]
    if dependencies:
        last = max(dependencies, key=lambda name: phases[name].started + phases[name].seconds)
        yield from find_critical_path(phases, needs, last)
    yield unit
