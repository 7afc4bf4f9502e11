"""What a person sees while things are built, and what happens to the builder when they stop it."""

import io

from clusterspec.target.programs.progress import Console, State, Task, Tick


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def building(elapsed: float, detail: str = "") -> Tick:
    return Tick("etcd", 2, 8, State.BUILDING, elapsed, detail)


def test_log_output_gets_a_line_on_each_state_change_and_every_fifteen_seconds() -> None:
    stream = io.StringIO()
    console = Console(stream)
    for second in range(32):
        console(building(second, f"{second} packages"))
    console(Tick("etcd", 2, 8, State.BUILT, 32, "/cache/etcd"))
    assert stream.getvalue().splitlines() == [
        "[2/8] etcd                   building  0:00  0 packages",
        "[2/8] etcd                   building  0:15  15 packages",
        "[2/8] etcd                   building  0:30  30 packages",
        "[2/8] etcd                   built     0:32  /cache/etcd",
    ]


def test_terminal_progress_rewrites_a_single_line() -> None:
    stream = Terminal()
    console = Console(stream)
    console(building(0))
    console(building(1))
    console(Tick("etcd", 2, 8, State.CACHED, 1))
    assert stream.getvalue().count("\n") == 1
    assert stream.getvalue().count("\r\x1b[K") == 3


def test_elapsed_time_starts_when_the_task_is_created() -> None:
    ticks: list[Tick] = []
    task = Task(ticks.append, "etcd", 2, 8)
    task.report_waiting()
    assert (ticks[0].name, ticks[0].state, ticks[0].elapsed < 1) == ("etcd", State.WAITING, True)
