"""The verdict of ``clusterspec verify``, which a run's report shows in place of its own."""

from dataclasses import dataclass

from clusterspec.reports.digest import Digest, DigestEntry


@dataclass(frozen=True, slots=True)
class ChangeReport:
    """``digest`` has the problems that a change has caused, and ``older`` the other problems."""

    digest: Digest
    older: tuple[DigestEntry, ...] = ()
