"""Records a journey in a real application, and runs the unedited result with and without faults. See ../README.md.

Usage, in a network namespace of its own: python -m bench.recordings NAME FOLDER [--rehearse]
"""

import argparse
import json
import os
import re
import shutil
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
import tomllib
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from playwright.sync_api import Error, Locator, Page, sync_playwright

from clusterspec.core import suites

_HERE = Path(__file__).resolve().parent
_ORIGIN, _APPLICATION = "http://127.0.0.1:8000", ("127.0.0.1", 9000)
_ERROR = b"No space left on device"
_REFUSAL = b"HTTP/1.1 507 Insufficient Storage\r\nConnection: close\r\nContent-Length: 23\r\n\r\n" + _ERROR
_PAUSE_MILLISECONDS = 900


class _Proxy(socketserver.ThreadingTCPServer):
    """Forwards connections. While `is_refusing`, it answers each write with HTTP 507, unless its path is `exempt`."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 128
    is_refusing, exempt = False, "^$"

    def finish_request(self, request: Any, client_address: object) -> None:
        del client_address
        with suppress(OSError), socket.create_connection(_APPLICATION) as upstream:
            threading.Thread(target=_copy, args=(upstream, request), daemon=True).start()
            while data := request.recv(65536):
                write = re.match(rb"(?:POST|PUT|PATCH|DELETE|MKCOL) (\S+) HTTP", data)
                if write and self.is_refusing and not re.search(self.exempt, write[1].decode()):
                    request.sendall(_REFUSAL)
                    while request.recv(65536):  # closing before the body is read would reset the connection
                        pass
                    return
                upstream.sendall(data)


def _print_result(name: str, result: object) -> None:
    sys.stdout.write(f"{json.dumps({name: result})}\n")
    sys.stdout.flush()


def _copy(source: socket.socket, destination: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            destination.sendall(data)
        destination.shutdown(socket.SHUT_WR)


def _find(page: Page, selector: str) -> Locator:
    for _ in range(150):
        for frame in page.frames:
            with suppress(Error):
                if (locator := frame.locator(selector).filter(visible=True)).count():
                    return locator.first
        page.wait_for_timeout(200)
    raise LookupError(f"{selector} is not in\n{page.locator('body').aria_snapshot()[:5000]}")


def _act(page: Page, actions: Sequence[str], word: str, folder: Path) -> None:
    """Send mouse and keyboard events through the browser's input pipeline, at a person's pace."""
    page.on("dialog", lambda dialog: dialog.accept())
    session: Any = page.context.new_cdp_session(page)

    def choose_file(event: dict[str, Any]) -> None:
        (file := folder / "minutes.txt").write_text("Minutes\n")
        session.send("DOM.setFileInputFiles", {"files": [str(file)], "backendNodeId": event["backendNodeId"]})

    session.on("Page.fileChooserOpened", choose_file)
    session.send("Page.enable")
    session.send("Page.setInterceptFileChooserDialog", {"enabled": True})
    for action in actions:
        verb, _, argument = action.replace("WORD", word).partition(" ")
        if verb == "type":  # "<" is Backspace
            for character in argument:
                page.keyboard.press("Backspace" if character == "<" else character, delay=30)
        elif verb == "press":
            with suppress(Error):  # the key has closed its frame
                page.keyboard.press(argument)
            page.wait_for_timeout(4000 if argument == "F4" else 0)
        elif verb == "open":
            page.goto(_ORIGIN + argument)
        elif verb == "back":
            page.go_back()
        elif verb in {"point", "expect"}:
            _find(page, argument).hover()
            if verb == "expect":
                page.keyboard.press("F8")
        else:
            button = "right" if verb == "right-click" else "left"
            _find(page, argument).click(button=button, click_count=2 if verb == "double-click" else 1)
        page.wait_for_timeout(_PAUSE_MILLISECONDS)


class _Trial:
    """One application, with a suite in `folder`."""

    def __init__(self, name: str, folder: Path) -> None:
        self.name, self.folder = name, folder
        self.journey = tomllib.loads((_HERE / "journeys.toml").read_text())[name]
        self.url = _ORIGIN + self.journey.get("path", "/")

    def control(self, verb: str) -> list[str]:
        argv = [_HERE / "apps.sh", verb, self.name]
        return subprocess.check_output(argv, cwd=self.folder / "data", text=True).splitlines()

    def run(self, label: str, *arguments: str) -> tuple[int, str]:
        argv = [*suites.get_python_command(), "-m", "clusterspec", *arguments]
        process = subprocess.run(argv, cwd=self.folder / "suite", capture_output=True, text=True, check=False)
        (self.folder / f"{label}.log").write_text(process.stdout + process.stderr)
        return process.returncode, " ".join((process.stdout + process.stderr).split())

    def rehearse(self) -> None:
        """Try the person's actions without the recorder, so that the application stays unseen."""
        with sync_playwright() as playwright:
            browser = playwright.chromium.launch(executable_path=shutil.which("chromium-headless-shell"))
            page = browser.new_page(
                viewport={"width": 1200, "height": 620},
                http_credentials={"username": "alice", "password": os.environ["TESTER_PASSWORD"]},
            )
            page.goto(self.url)
            actions = [action for action in self.journey["actions"] if action != "press F4"]
            try:
                _act(page, [*self.journey.get("login", ()), *actions], "unique1234", self.folder)
            finally:
                page.screenshot(path=self.folder / "rehearsal.png")
                _print_result(self.name, self.control("list"))

    def record(self) -> str:
        launcher = self.folder / "bin/chromium"
        launcher.write_text(f'#!/bin/sh\nexec {shutil.which("chromium")} --remote-debugging-port=9222 "$@"\n')
        launcher.chmod(0o755)
        user = [] if "login" in self.journey else ["--visitor"]
        log = self.folder / "record.log"
        with log.open("w") as output, sync_playwright() as playwright:
            process = subprocess.Popen(
                [
                    *suites.get_python_command(),
                    "-m",
                    "clusterspec",
                    "record",
                    self.url,
                    "--name",
                    "Recorded",
                    "--replay",
                    *user,
                ],
                cwd=self.folder / "suite",
                env={**os.environ, "PATH": f"{launcher.parent}:{os.environ['PATH']}"},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
            try:
                while not (word := re.search(r"unique\d+", log.read_text())):
                    if process.poll() is not None:
                        raise RuntimeError(log.read_text())
                    time.sleep(0.2)
                browser = playwright.chromium.connect_over_cdp("http://127.0.0.1:9222")
                page = next(page for each in browser.contexts for page in each.pages if _ORIGIN in page.url)
                _act(page, self.journey["actions"], word[0], self.folder)
            finally:
                process.send_signal(signal.SIGINT)
                process.wait()
        return log.read_text()

    def write_failing_variants(self) -> int:
        """Write one scenario for each recorded step, in which that step is replaced by one that fails."""
        text = (self.folder / "suite/features/recorded.feature").read_text()
        steps = re.findall(r"^ +((?:Given|When|Then|And) .*)", text, re.MULTILINE)
        first = next(index for index, step in enumerate(steps) if step.startswith(("When", "Then")))
        lines = ["@conformance @browser", "Feature: Failures"]
        for index in range(first, len(steps) + 1):
            lines += [f"@id:step-{index}", f"Scenario: Step {index}", *steps[:index]]
            lines.append('Then she sees "no such text" within 1 seconds')
        (self.folder / "suite/features/failures.feature").write_text("\n".join(lines))
        return len(steps) + 1 - first

    def measure(self, proxy: _Proxy) -> dict[str, object]:
        self.run(
            "init",
            "init",
            self.url,
            ".",
            *(["--user", self.journey.get("user", "alice")] if "login" in self.journey else []),
        )
        with (self.folder / "suite/inventory.toml").open("a") as inventory:
            inventory.write('\n[timeouts]\nwebsite_answers = "15s"\n')
        verdict = re.search(r"The replay (passes|stops at.*)", self.record())
        if not self.journey.get("has_owner_data"):
            self.control("seed")
        before = self.control("list")
        statuses = [self.run(f"run-{number}", "run", "recorded")[0] for number in (1, 2)]
        result = {"replay": verdict and verdict[1], "runs": statuses, "owner": before}
        result["left_by_runs"] = [item for item in self.control("list") if item not in before]
        # With an `error`, the write fails inside the application, and otherwise at the proxy.
        error = self.journey.get("error", "")
        proxy.is_refusing = not error
        if error:
            self.control("break")
        status, refused = self.run("refused", "run", "recorded")
        if error:
            self.control("repair")
        proxy.is_refusing = False
        result["refused"] = {
            "status": status,
            "is_quoted": bool(re.search(error or _ERROR.decode(), refused)),
        }
        _print_result(self.name, result)
        earlier, count = self.control("list"), self.write_failing_variants()
        _, output = self.run("failures", "run", "features/failures.feature", "-n", "0", "-v")
        reported, after = re.findall(r"was (u[0-9a-f]{10})", output), self.control("list")
        leftovers = [item for item in after if item not in earlier]
        return {
            "failing_runs": count,
            "runs_that_report_leftovers": len({*reported}),
            "owner_items_changed": [item for item in before if item not in after],
            "leftovers": leftovers,
            "without_reported_name": [
                item for item in leftovers if not any(word in item for word in reported)
            ],
        }


def main() -> None:
    """Start the application behind the proxy, and print the results as JSON."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--rehearse", action="store_true", help="only try the actions, without the recorder")
    args = parser.parse_args()
    trial = _Trial(args.name, args.folder.resolve())
    for name in ("data", "suite", "bin"):
        (trial.folder / name).mkdir(parents=True)
    os.environ.update(TESTER_PASSWORD="test-only-Pass-41", XDG_STATE_HOME=str(trial.folder / "state"))  # noqa: S106
    with ExitStack() as stack:
        log = stack.enter_context((trial.folder / "application.log").open("w"))
        argv = [_HERE / "apps.sh", "start", args.name]
        application = subprocess.Popen(
            argv, cwd=trial.folder / "data", stdout=log, stderr=log, process_group=0
        )
        stack.enter_context(suppress(ProcessLookupError))
        stack.callback(os.killpg, application.pid, signal.SIGKILL)  # some applications have workers
        proxy = stack.enter_context(_Proxy(("127.0.0.1", 8000), socketserver.BaseRequestHandler))
        proxy.exempt = trial.journey.get("exempt", proxy.exempt)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        while socket.socket().connect_ex(_APPLICATION):
            if application.poll() is not None:
                raise RuntimeError((trial.folder / "application.log").read_text())
            time.sleep(0.5)
        if trial.journey.get("has_owner_data"):
            trial.control("seed")
        if args.rehearse:
            trial.rehearse()
            return
        display = subprocess.Popen(
            ["Xvfb", "-displayfd", "1", "-nolisten", "unix", "-screen", "0", "1366x768x24"],
            stdout=subprocess.PIPE,
            stderr=log,
            text=True,
        )
        stack.callback(display.terminate)
        os.environ["DISPLAY"] = f":{display.stdout and display.stdout.readline().strip()}"
        _print_result(args.name, trial.measure(proxy))


if __name__ == "__main__":
    main()
