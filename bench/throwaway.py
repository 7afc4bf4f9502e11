"""``python -m bench.throwaway``: compare a throwaway run with a plain script, and time its verdict on a deadlock.

It starts the Docker engine of `make proof-variants NAME=throwaway`, and needs root.
"""

import argparse
import sys
import tempfile
import time
from datetime import datetime
from pathlib import Path

from clusterspec.reports.record.model import Phase, Scenario
from tests.products.throwaway import images, plain
from tests.products.throwaway.engine import Engine, start_engine
from tests.products.throwaway.faults import FAULTS, add_faults
from tests.products.throwaway.repositories import create_flux_checkout
from tests.products.throwaway.suite import SHORT_WATCH, create_suite

_KUSTOMIZATIONS = ("settings", "controllers", "issuers", "homepage")
_SELF_SIGNED_ISSUER = """apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: acme}
spec: {selfSigned: {}}
"""


def _create_checkout(folder: Path) -> Path:
    """Create the part of the Flux sample that also comes up with the plain script."""
    checkout = create_flux_checkout(folder, "sso", "operations")
    (checkout / "infrastructure/issuers/acme.yaml").write_text(_SELF_SIGNED_ISSUER)
    return checkout


def _get_end(step: Phase | Scenario) -> float:
    return datetime.fromisoformat(step.started).timestamp() + step.seconds


def time_plain_script(engine: Engine, folder: Path) -> float:
    """Return the seconds in which the plain script creates, bootstraps and deletes a cluster."""
    checkout = _create_checkout(folder)
    with plain.serve_edited_checkout(engine, checkout):
        started = time.monotonic()
        plain.run_plain_script(engine, checkout, *_KUSTOMIZATIONS)
    return time.monotonic() - started


def time_throwaway_run(engine: Engine, folder: Path) -> tuple[float, float]:
    """Return the seconds of a run for one application, and those from the creation until everything is Ready."""
    suite = create_suite(engine, _create_checkout(folder))
    # The plain script does not watch the cluster either.
    inventory = suite.checkout / "inventory.toml"
    inventory.write_text(inventory.read_text().replace(SHORT_WATCH, 'min_uptime = "1s"\n'))
    started = time.monotonic()
    result = suite.run_bootstrap("--application=homepage")
    seconds = time.monotonic() - started
    if result.exit_status:
        sys.exit(result.log)
    phases = [phase for phase in result.run.phases if phase.unit != "second apply"]
    return seconds, max(map(_get_end, phases)) - min(_get_end(phase) - phase.seconds for phase in phases)


def time_deadlock_verdict(engine: Engine, folder: Path) -> float:
    """Return the seconds from the last Kustomization that became Ready until the bootstrap scenario has failed."""
    checkout = create_flux_checkout(folder, "infrastructure", "sso", "operations")
    add_faults(checkout, FAULTS[:1])
    result = create_suite(engine, checkout).run_bootstrap()
    if result.exit_status != 1:
        sys.exit(result.log)
    last_ready = max(_get_end(phase) for phase in result.run.phases if phase.outcome == "ready")
    return _get_end(result.get_scenario("units-converge-without-help")) - last_ready


def main() -> None:
    """Print the durations."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=3, help="the number of comparisons (default: 3)")
    pairs = parser.parse_args().pairs
    with tempfile.TemporaryDirectory() as name, start_engine(Path(name), images.build_seed()) as engine:
        for number in range(pairs):
            baseline = time_plain_script(engine, Path(name, f"plain-{number}"))
            whole, until_ready = time_throwaway_run(engine, Path(name, f"throwaway-{number}"))
            sys.stdout.write(
                f"plain script {baseline:.0f} s; throwaway run {whole:.0f} s (ratio {whole / baseline:.2f}), "
                f"of which creation and bootstrap {until_ready:.0f} s\n"
            )
        seconds = time_deadlock_verdict(engine, Path(name, "deadlock"))
        sys.stdout.write(f"verdict on a deadlock: {seconds:.0f} s\n")


if __name__ == "__main__":
    main()
