"""What earlier releases offered in `repository`, and living code does not need."""

from collections.abc import Callable, Iterable

from clusterspec.repository.reading import limits
from clusterspec.repository.values import Object

PATIENCE = float(limits.RENDER_SECONDS)
Children = Callable[[Object], Iterable[Object]]
