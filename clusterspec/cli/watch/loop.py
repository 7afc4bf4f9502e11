"""The main loop of watch mode: starts one pytest session after another, and reloads the saved files.

The loop normally does not wait. It starts the next session at once, and that session waits for a saved file or Enter
in `Rerun.pytest_collection`, so that pytest's start-up is already done. A session ends in one of three ways:

* It ran the scenarios. Print the prompt, and start the next session.
* It is outdated: code or settings were saved, or a feature file was added or removed. Start a new session, which finds
  the trigger still pending and runs at once.
* It failed before its wait, for example on an invalid inventory. Wait here for the next trigger, and then try again.
"""

import argparse
import os
import shutil
import signal
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress

from clusterspec.cli import session
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.cli.watch.browsers import KeptBrowsers
from clusterspec.cli.watch.files import FEATURE_SUFFIX, WatchedFiles
from clusterspec.cli.watch.output import Printer
from clusterspec.cli.watch.rerun import Rerun, WatchState
from clusterspec.cli.watch.triggers import Triggers
from clusterspec.core import suites
from clusterspec.reports.record import store
from clusterspec.target.resources import process_locks
from clusterspec.target.resources.run import RunIdentity

_DEFAULT_TIMEOUT_SECONDS = 5.0
_FOLDER_KIND = "watch"
_PROMPT = "Watching for changes. Press Enter to rerun, or Ctrl-C to stop."


def find_suite(args: argparse.Namespace) -> suites.Suite:
    """Return the user's suite. Raises Failure if there is none."""
    root = args.suite or suites.find_inventory_suite(args.inventory)
    if root is None or not (root / suites.FEATURES).is_dir():
        raise Failure(
            f"--watch reruns your own scenarios, but {root or args.inventory.absolute().parent} has none\n"
            "  to do: create a suite with `clusterspec init`, or name yours with --suite"
        )
    return suites.Suite(root.resolve(), own=True)


def watch_scenarios(args: argparse.Namespace, pytest_arguments: Sequence[str]) -> CommandResult:
    """Run the selected scenarios, and rerun them until the user stops. Raises Failure if the first run cannot start."""
    _reject_options(args)
    # Python would trust the bytecode of a file that is saved twice within one second.
    sys.dont_write_bytecode = True
    with ExitStack() as stack:
        state = _create_state(args, stack)
        state.triggers.has_enter, is_first = True, True  # a simulated Enter starts the first run
        while not state.triggers.is_stopping:
            _reload_files(state)
            rerun = Rerun(state)
            try:
                session.run([*pytest_arguments, "--no-report"], plugins=[rerun])
            except Failure as failure:
                if is_first:
                    raise
                state.printer.print_lines(f"error: {failure}".splitlines(), "red")
            is_first = False
            if rerun.is_outdated or state.triggers.is_stopping:
                continue
            if rerun.started_at is None:  # the session could not start, and would fail again
                state.triggers.clear()
            if not state.triggers.poll():  # nothing was saved or typed during the run
                state.printer.print_lines([_PROMPT], "dim")
            if rerun.started_at is None:  # otherwise the next session waits, in `Rerun.pytest_collection`
                state.triggers.wait()
    return CommandResult(status=Status.INTERRUPTED)


def _reject_options(args: argparse.Namespace) -> None:
    incompatible_options = {
        "-n": args.workers,
        "--fault": args.fault,
        "--preflight": args.preflight,
        "--reset-canary": args.reset_canary,
        "--repository": args.repository,
        "--output json": args.output == "json",
        "--short": args.short,
    }
    if option := next((option for option, value in incompatible_options.items() if value), ""):
        raise Failure(f"--watch cannot be combined with {option}")
    if args.watch_timeout == 0:
        raise Failure("--watch-timeout is 0 s; a step needs time to wait")


def _create_state(args: argparse.Namespace, stack: ExitStack) -> WatchState:
    run, timeout = RunIdentity(store.new_run_id(), ""), args.watch_timeout or _DEFAULT_TIMEOUT_SECONDS
    files = WatchedFiles(find_suite(args), args.inventory.absolute())
    browsers = KeptBrowsers(run, headed=args.headed, slowmo_ms=args.slowmo or 0, timeout_seconds=timeout)
    # pytest redirects the original descriptors during a session.
    stream = stack.enter_context(
        os.fdopen(os.dup(sys.stdout.fileno()), "w", encoding=sys.stdout.encoding, errors="backslashreplace")
    )
    keyboard = None
    with suppress(OSError):  # the standard input is closed
        keyboard = os.dup(0)
        stack.callback(os.close, keyboard)
    triggers = Triggers(files, keyboard, stream.fileno(), browsers.process_events)
    for number in (signal.SIGINT, signal.SIGTERM):
        stack.callback(signal.signal, number, signal.signal(number, triggers.handle_signal))
    for orphan in process_locks.find_orphaned_folders(_FOLDER_KIND):
        shutil.rmtree(orphan, ignore_errors=True)
    evidence = stack.enter_context(process_locks.create_locked_folder(_FOLDER_KIND, run.nonce))
    stack.callback(browsers.remove)
    return WatchState(files, triggers, browsers, Printer(stream), evidence, timeout)


def _reload_files(state: WatchState) -> None:
    """Unload the suite's files. Saved code or settings can affect any scenario, so all scenarios then rerun."""
    triggers = state.triggers
    if code_and_settings := {file for file in triggers.saved if file.suffix != FEATURE_SUFFIX}:
        state.texts.clear()  # every scenario now counts as changed; a simulated Enter starts the rerun
        triggers.saved, triggers.has_enter = triggers.saved - code_and_settings, True
    # A name in [users] may now stand for another account or password.
    if code_and_settings & state.files.settings and state.browsers.current:
        state.browsers.current.forget_sessions()
    state.files.unload()
