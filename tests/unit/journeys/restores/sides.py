"""An original and its copy as two folders of this machine."""

import os
import time

from clusterspec.journeys.restores.comparison.originals import Mount, ProductionContainer
from clusterspec.journeys.restores.comparison.starts import BackupStart
from clusterspec.journeys.restores.model import ContainerRef, RestoredFiles
from tests.unit.journeys.restores.paper import local_shell


def next_second():
    """Wait for it: no program can set a ctime, and `stat` has whole seconds. The kernel's clock is a tick behind."""
    second = int(time.time()) + 1
    time.sleep(second + 0.02 - time.time())
    return second


def original(folder, start, shell=None):
    shell = shell or local_shell(PATH=os.environ["PATH"])
    return ProductionContainer("shop", "web-0", (Mount(str(folder)),), BackupStart(start, "then"), shell)


def restored(folder):
    return RestoredFiles("copy", ContainerRef("", ""), str(folder), {}, {})


def lost(result):
    return "; ".join(f"{rule.reason}: {words}" for rule, words in result.losses)
