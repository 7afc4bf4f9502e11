"""Look at pages in Chromium: screenshots, and the rules of axe-core for keyboards and screen readers.

    python -m tests.unit.reports.pictures PAGE… --to=FOLDER

Exit status 1 if a rule is violated.
"""

import argparse
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, Page, sync_playwright
lazy from axe_playwright_python.sync_playwright import Axe

from clusterspec.lab.artifacts import tools

HEIGHT = 900
PLACES = tuple((width, scheme) for width in (1280, 390) for scheme in ("light", "dark"))


@contextmanager
def chromium() -> Iterator[Browser]:
    """Debian's Chromium, without network."""
    with sync_playwright() as playwright:
        program = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        browser = playwright.chromium.launch(
            executable_path=program, args=["--no-sandbox", "--host-resolver-rules=MAP * ~NOTFOUND"]
        )
        with browser:
            yield browser


@contextmanager
def shown(browser: Browser, page: Path, width: int, scheme: Any = "light") -> Iterator[Page]:
    """A page in a window of this width."""
    context = browser.new_context(
        viewport={"width": width, "height": HEIGHT}, color_scheme=scheme, bypass_csp=True
    )
    with context:
        window = context.new_page()
        window.goto(page.absolute().as_uri())
        yield window


def violations(window: Page) -> list[str]:
    """The violated rules of axe-core, each with its weight and the first element."""
    found = Axe().run(window, options={"resultTypes": ["violations"]}).response
    if not found["passes"]:
        raise RuntimeError("axe-core has checked nothing")
    return [f"{each['id']} ({each['impact']}): {each['nodes'][0]['html']}" for each in found["violations"]]


def main() -> int:
    """Look at each page in each width and colour scheme."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pages", nargs="+", type=Path)
    parser.add_argument("--to", type=Path, help="folder for the screenshots")
    given = parser.parse_args()
    tools.use()
    wrong = 0
    with chromium() as browser:
        for page in given.pages:
            for width, scheme in PLACES:
                with shown(browser, page, width, scheme) as window:
                    if given.to:
                        window.screenshot(path=given.to / f"{page.stem}-{width}-{scheme}.png")
                    found = violations(window)
                wrong += len(found)
                print(f"{page} {width} {scheme}: {'; '.join(found) or 'nothing violated'}")  # noqa: T201
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
