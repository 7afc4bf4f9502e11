"""Combine several fault kinds into a single fault."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.lab.faults.fault import Kind, SavedState
from clusterspec.target.target import Target


@dataclass(frozen=True, slots=True)
class Together:
    """A composite fault kind that injects its parts in order and reverts them in reverse order."""

    parts: tuple[Kind, ...]

    @property
    def places(self) -> frozenset[str]:
        """The resources that any of the parts changes."""
        return frozenset[str]().union(*(part.places for part in self.parts))

    @property
    def outlives_rebuild(self) -> bool:
        """Whether any part survives a rebuild."""
        return any(part.outlives_rebuild for part in self.parts)

    def available(self, target: Target) -> str | None:
        """Return why the first unavailable part cannot be injected, or None."""
        return next((reason for part in self.parts if (reason := part.available(target))), None)

    def before(self, target: Target) -> SavedState:
        """Return the saved state of every part."""
        return {"parts": [dict(part.before(target)) for part in self.parts]}

    def inject(self, target: Target, memo: SavedState) -> None:
        """Inject the parts in order."""
        for part, part_state in self._pair_with_state(memo):
            part.inject(target, part_state)

    def revert(self, target: Target, memo: SavedState) -> None:
        """Revert the parts in reverse order."""
        for part, part_state in reversed(list(self._pair_with_state(memo))):
            part.revert(target, part_state)

    def reverted(self, target: Target, memo: SavedState) -> bool:
        """Return whether all parts are reverted."""
        return all(part.reverted(target, part_state) for part, part_state in self._pair_with_state(memo))

    def _pair_with_state(self, memo: SavedState) -> Iterator[tuple[Kind, SavedState]]:
        return zip(self.parts, memo["parts"], strict=True)
