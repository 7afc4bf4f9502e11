"""The objects that the change under verification has edited."""

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.verify import changes
from clusterspec.verify.changes import Difference, Fingerprint, paths, suspects


@dataclass(frozen=True)
class ChangeScope:
    """The desired state before and after a change. Without both, as in ``check``, nothing has changed."""

    before: Fingerprint | None = None
    after: Fingerprint | None = None

    @cached_property
    def differences(self) -> list[Difference]:
        """The changes that can affect behaviour."""
        if not (self.before and self.after):
            return []
        differences = changes.list_differences(self.before, self.after)
        return [difference for difference in differences if not suspects.is_slight(difference)]

    @cached_property
    def started(self) -> datetime | None:
        """The time of the first write. A deletion has no time, so the fallback is the time of the earlier run."""
        times = filter(None, (text.parse_utc_time(difference.at) for difference in self.differences))
        return min(times, default=text.parse_utc_time(self.before.taken) if self.before else None)

    def find_changes(self, *refs: Ref) -> list[Difference]:
        """Return the changes to these objects and to their dependencies."""
        if not (self.before and self.after and self.differences):
            return []
        dependencies = {
            *paths.find_dependencies(self.before, *refs),
            *paths.find_dependencies(self.after, *refs),
        }
        return [difference for difference in self.differences if difference.object in dependencies]


NO_CHANGE = ChangeScope()
