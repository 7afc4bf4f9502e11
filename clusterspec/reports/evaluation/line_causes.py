"""Decides whether a root cause is a roadmap line's own. All functions are pure.

A scenario that visits every website fails if one application is down, although the proxy that its line is about works.
The line of that application fails instead, even if none of its scenarios was run.
"""

from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase

from clusterspec.reports.evaluation.states import StateTable
from clusterspec.reports.record.model import Product, RoadmapLine
from clusterspec.reports.record.past import PastProblem


class LineCauses:
    """The open problems of a cluster, related to the products that its roadmap names."""

    def __init__(self, table: StateTable, lines: Sequence[RoadmapLine]) -> None:
        self._table = table
        self._products = {product.name: product for line in lines for product in line.products}
        self._problems = [
            (problem, states[0].run.id) for problem, states in table.group_red() if problem.broken
        ]

    def find_blocker(self, line: RoadmapLine, scenario: str) -> PastProblem | None:
        """Return the cause of a scenario's failure, if there is evidence that none of its causes is the line's own."""
        state = self._table.states.get(scenario)
        problems = state.problems if state and line.products else []
        is_blocked = problems and all(
            scenario not in problem.found_by and self._is_foreign(line, problem) for problem in problems
        )
        return problems[0] if is_blocked else None

    def find_outage(self, line: RoadmapLine) -> PastProblem | None:
        """Return a problem that has taken down one of the line's products, unless the line has been tested since."""
        states = [self._table.states.get(name) for name in line.scenarios]
        tested_in = max((state.last_pass.id for state in states if state and state.last_pass), default="")
        outages = (problem for problem, run_id in self._problems if problem.affects and run_id > tested_in)
        return next((problem for problem in outages if _names_any(problem.broken, line.products)), None)

    def _is_foreign(self, line: RoadmapLine, problem: PastProblem) -> bool:
        parts = (self._products.get(name) or Product(name) for name in line.parts or ())
        if not problem.broken or _names_any(problem.broken, (*line.products, *parts)):
            return False
        return _names_any(problem.working, line.products) or _names_any(
            problem.broken, self._products.values()
        )


def _names_any(objects: Sequence[str], products: Iterable[Product]) -> bool:
    return any(_names_product(name, product) for product in products for name in objects)


def _names_product(name: str, product: Product) -> bool:
    """Whether an object, such as "Deployment matrix/synapse" or "VPS 192.0.2.1", is named after a product."""
    kind, _, path = name.partition(" ")
    if "/" not in path:
        return kind in product.name.replace("'", " ").split()
    images = (image.replace("/", "-") for image in (*product.images, *product.alternatives))
    return any(
        fnmatchcase(word, pattern) or fnmatchcase(word, f"{pattern}-*")
        for pattern in (product.name.lower().replace(" ", "-"), *images)
        for word in path.split("/")
    )
