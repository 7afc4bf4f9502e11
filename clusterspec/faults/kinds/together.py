"""Several faults that only together have one effect."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.faults.fault import Kind, Memo
from clusterspec.provisioning.target import Target


@dataclass(frozen=True, slots=True)
class Together:
    """Injects its parts in this order and mends them in reverse."""

    parts: tuple[Kind, ...]

    @property
    def places(self) -> frozenset[str]:
        """The places of all parts."""
        return frozenset[str]().union(*(part.places for part in self.parts))

    @property
    def outlives_rebuild(self) -> bool:
        """Whether any part survives a rebuild."""
        return any(part.outlives_rebuild for part in self.parts)

    def available(self, target: Target) -> str | None:
        """Return why the first impossible part cannot be injected, or None."""
        return next((why for part in self.parts if (why := part.available(target))), None)

    def before(self, target: Target) -> Memo:
        """Return the memos of the parts."""
        return {"parts": [dict(part.before(target)) for part in self.parts]}

    def break_(self, target: Target, memo: Memo) -> None:
        """Inject the parts in order."""
        for part, own in self._with(memo):
            part.break_(target, own)

    def mend(self, target: Target, memo: Memo) -> None:
        """Mend the parts in reverse order."""
        for part, own in reversed(list(self._with(memo))):
            part.mend(target, own)

    def mended(self, target: Target, memo: Memo) -> bool:
        """Return whether all parts are mended."""
        return all(part.mended(target, own) for part, own in self._with(memo))

    def _with(self, memo: Memo) -> Iterator[tuple[Kind, Memo]]:
        return zip(self.parts, memo["parts"], strict=True)
