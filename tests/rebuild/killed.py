"""``python -m tests.rebuild.killed FILE ARGUMENT...``: the command, killed after a new kind of entry in its journal.

The file lists the kinds after which it has been killed, so that repeated runs are killed at each point once.
"""

import os
import signal
import sys
from pathlib import Path

from clusterspec.cli import main
from clusterspec.target.rebuild_journal import Journal

if __name__ == "__main__":
    points, write = Path(sys.argv[1]), Journal.write

    def write_and_die(journal, what, **more):
        write(journal, what, **more)
        begun = (journal.last("begins") or {"phase": ""})["phase"]
        point = f"{what} {more.get('phase', begun)}".strip()
        if what != "planned" and point not in points.read_text().splitlines():
            points.write_text(f"{points.read_text()}{point}\n")
            os.kill(os.getpid(), signal.SIGKILL)

    Journal.write = write_and_die
    sys.exit(main(sys.argv[2:]))
