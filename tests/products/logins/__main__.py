"""Records the corpus of logins. Needs root, and the applications of `bench/applications/apps.sh install` in $WORK."""

import argparse
import sys
import tempfile
import time
from pathlib import Path

from clusterspec.lab.artifacts import tools
from clusterspec.probes.browser.session import Browser
from tests.products.logins import further_sites  # noqa: F401 - adds its sites
from tests.products.logins.recorder import SiteRecorder
from tests.products.logins.sites import SITES
from tests.products.sso.sandbox import open_sandbox
from tests.unit.probes.browser import replay


def record_site(name, cases_of, output):
    """Start a site, record its cases, and return how many got an unexpected outcome."""
    with tempfile.TemporaryDirectory(prefix="logins-") as folder, open_sandbox(Path(folder)) as sandbox:

        def record_cases():
            misses = 0
            sandbox.folder.chmod(0o755)  # some servers drop their privileges
            (sandbox.folder / "browser").mkdir()
            with Browser(sandbox.folder / "browser", sandbox.ca_file) as browser:
                recorder = SiteRecorder(browser)
                for case in cases_of(sandbox):
                    started_at, outcome = time.monotonic(), recorder.record(case)
                    is_expected = replay.classify(outcome) in case.expected.split(" or ")
                    misses += not is_expected
                    seconds = time.monotonic() - started_at
                    print(
                        "ok  " if is_expected else "MISS",
                        f"{name}, {case.name}, {seconds:.0f} s: {outcome}",
                        flush=True,
                    )
            recorder.save(output / f"{name}.json", sandbox.folder)
            return misses

        return sandbox.call(record_cases)


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.products.logins", description=__doc__)
    parser.add_argument("sites", nargs="*", metavar="SITE", help=f"{', '.join(SITES)} (default: all)")
    parser.add_argument("--output", type=Path, default=replay.FOLDER, help="the folder of the recordings")
    args = parser.parse_args()
    if unknown := set(args.sites) - set(SITES):
        parser.error(f"there is no site {min(unknown)}; choose from {', '.join(SITES)}")
    tools.use()
    return int(sum(record_site(name, SITES[name], args.output) for name in args.sites or SITES) > 0)


if __name__ == "__main__":
    sys.exit(main())
