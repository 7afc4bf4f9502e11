"""``make pictures``: take the README screenshots from real runs.

Two show ``clusterspec check --snapshot example``. The third shows the report of a passing lab run, as written by
``make run``.
"""

import argparse
import contextlib
import io
import json
import os
import pty
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright
from rich.console import Console
from rich.terminal_theme import TerminalTheme
from rich.text import Text

from clusterspec.cli.output import Status
from clusterspec.core import paths, suites
from clusterspec.lab.artifacts import tools

_DOCS = paths.ROOT / "docs"
_CHECK_ARGS = ("check", "--snapshot", "example")
_COLUMNS = 120
_COLOURS = [
    (0, 0, 0),
    (255, 123, 114),
    (86, 211, 100),
    (227, 179, 65),
    (121, 192, 255),
    (210, 168, 255),
    (86, 212, 221),
    (230, 237, 243),
]
_THEME = TerminalTheme((22, 27, 34), _COLOURS[-1], _COLOURS)
_TERMINAL = """<meta charset="utf-8"><style>{stylesheet}</style>
<pre style="display: inline-block; margin: 0; padding: 16px 20px; border-radius: 8px; color: {foreground};
background: {background}; font: 13px/1.35 'DejaVu Sans Mono', monospace">{code}</pre>"""


def _capture_check_output(folder: Path) -> str:
    """Return what the check prints on a terminal."""
    environment = {**os.environ, "COLUMNS": str(_COLUMNS), "TERM": "xterm", "TZ": "UTC", "NO_COLOR": ""}
    terminal, child_terminal = pty.openpty()
    command = [*suites.get_python_command(), "-m", "clusterspec", *_CHECK_ARGS]
    with subprocess.Popen(command, cwd=folder, env=environment, stdout=child_terminal) as check:
        os.close(child_terminal)
        output = b""
        with contextlib.suppress(OSError):  # how Linux says that the other end is closed
            while chunk := os.read(terminal, 4096):
                output += chunk
    os.close(terminal)
    if check.returncode != Status.RED:
        sys.exit(f"error: the example is not red: status {check.returncode}")
    return output.decode().replace("\r\n", "\n")


def _screenshot_terminal(browser: Browser, output: str, name: str) -> None:
    console = Console(record=True, file=io.StringIO(), width=_COLUMNS)
    console.print(
        Text.from_ansi(f"$ clusterspec {' '.join(_CHECK_ARGS)}\n{output}".rstrip()), end="", soft_wrap=True
    )
    with browser.new_context(device_scale_factor=2) as context:
        window = context.new_page()
        window.set_content(console.export_html(theme=_THEME, code_format=_TERMINAL))
        window.locator("pre").screenshot(path=_DOCS / name, omit_background=True)


def _screenshot_page(browser: Browser, page: Path, name: str) -> None:
    with browser.new_context(viewport={"width": 1300, "height": 900}, timezone_id="UTC") as context:
        window = context.new_page()
        window.goto(page.absolute().as_uri())
        window.screenshot(path=_DOCS / name)


def _is_green_on_the_lab(run: Path) -> bool:
    with contextlib.suppress(OSError):
        results = json.loads((run / "results.json").read_bytes())
        return results["provider"] == "lab" and results["finished"] and not results["red"]
    return False


def main() -> None:
    """Replace the pictures in docs/."""
    parser = argparse.ArgumentParser(prog="python -m bench.pictures", description=__doc__)
    parser.add_argument(
        "run", nargs="?", type=Path, default=paths.default_runs_dir(), help="the folder of the lab's run"
    )
    run: Path = parser.parse_args().run
    if not _is_green_on_the_lab(run):
        sys.exit(f"error: {run} has no green run on the lab\n  to do: make bootstrap")
    tools.use()
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        output = _capture_check_output(Path(folder))
        program = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        offline = ["--no-sandbox", "--host-resolver-rules=MAP * ~NOTFOUND"]
        with playwright.chromium.launch(executable_path=program, args=offline) as browser:
            _screenshot_terminal(browser, output, "check.png")
            _screenshot_page(browser, Path(folder, "reports/out/example/index.html"), "check-page.png")
            _screenshot_page(browser, run / "index.html", "report.png")


if __name__ == "__main__":
    main()
