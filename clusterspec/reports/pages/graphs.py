"""Lays out a dependency graph for the HTML report: boxes in columns by depth, connected by lines.

Graphviz is not used because a workstation may not have it.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from clusterspec.core import text
from clusterspec.reports.record.model import Graph, GraphNode

WIDTH, HEIGHT = 168, 26
"""Size of a box in pixels."""
COLUMN_STEP, ROW_STEP = 222, 36
"""Pixels from one box to the next."""
TOP, LEFT = 26, 12
_SORTING_PASSES = 8
_MAX_LABEL_LENGTH = 22
"""Characters of a name that fit into a box."""


@dataclass(frozen=True, slots=True)
class Box:
    """A node, its upper left corner, its shortened name and its tooltip."""

    node: GraphNode
    x: float
    y: float
    label: str
    title: str


@dataclass(frozen=True, slots=True)
class Line:
    """A dependency drawn as a curve. ``path`` is SVG path data; ``critical`` marks the critical path."""

    path: str
    critical: bool
    title: str
    deadlocked: bool = False


@dataclass(frozen=True, slots=True)
class Drawing:
    """A graph with its coordinates. ``columns`` are the left edges of the columns.

    ``longest`` is the formatted duration of the critical path, or "" if it is unknown.
    """

    graph: Graph
    boxes: tuple[Box, ...]
    lines: tuple[Line, ...]
    columns: tuple[float, ...]
    width: float
    height: float
    longest: str


def draw(graph: Graph) -> Drawing:
    """Lay out a graph. Boxes are placed near their dependencies, so that few lines cross."""
    columns = _order_columns(graph)
    tallest = max((len(column) for column in columns), default=0)
    positions: dict[str, tuple[float, float]] = {}
    boxes: list[Box] = []
    for depth, column in enumerate(columns):
        # Columns are centred.
        top = TOP + (tallest - len(column)) * ROW_STEP / 2
        for row, node in enumerate(column):
            x, y = LEFT + depth * COLUMN_STEP, top + row * ROW_STEP
            positions[node.name] = (x, y)
            title = "; ".join(filter(None, (node.name, node.note, node.wrong)))
            boxes.append(Box(node, x, y, _shorten_name(node.name), title))
    critical_edges = set(zip(graph.critical, graph.critical[1:], strict=False))
    lines = [
        Line(
            _draw_curve(positions[source], positions[target]),
            (source, target) in critical_edges,
            f"{target} depends on {source}",
            (source, target) in graph.deadlocked,
        )
        for source, target in _list_edges(graph)
        if source in positions and target in positions
    ]
    return Drawing(
        graph=graph,
        boxes=tuple(boxes),
        # Later lines are drawn on top.
        lines=tuple(sorted(lines, key=lambda line: (line.deadlocked, line.critical))),
        columns=tuple(LEFT + depth * COLUMN_STEP for depth in range(len(columns))),
        width=LEFT * 2 + max(0, len(columns) - 1) * COLUMN_STEP + WIDTH,
        height=TOP + tallest * ROW_STEP,
        longest=text.format_duration(graph.seconds) if graph.seconds else "",
    )


def _order_columns(graph: Graph) -> list[list[GraphNode]]:
    """The nodes by column, sorted by the position of their neighbours, in several passes from both sides."""
    depth = max((node.depth for node in graph.nodes), default=-1)
    columns = [[node for node in graph.nodes if node.depth == level] for level in range(depth + 1)]
    dependencies: dict[str, list[str]] = {}
    dependents: dict[str, list[str]] = {}
    for source, target in _list_edges(graph):
        dependencies.setdefault(target, []).append(source)
        dependents.setdefault(source, []).append(target)
    for sweep in range(_SORTING_PASSES):
        forward = sweep % 2 == 0
        for column in columns if forward else reversed(columns):
            rows = {node.name: row - len(nodes) / 2 for nodes in columns for row, node in enumerate(nodes)}
            _sort_by_neighbours(column, dependencies if forward else dependents, rows)
    return columns


def _sort_by_neighbours(
    column: list[GraphNode], neighbours: Mapping[str, Sequence[str]], rows: Mapping[str, float]
) -> None:
    def mean_neighbour_row(node: GraphNode) -> tuple[float, str]:
        neighbour_rows = [rows[name] for name in neighbours.get(node.name, ()) if name in rows]
        return (sum(neighbour_rows) / len(neighbour_rows) if neighbour_rows else rows[node.name], node.name)

    column.sort(key=mean_neighbour_row)


def _list_edges(graph: Graph) -> list[tuple[str, str]]:
    return [(edge[0], edge[1]) for edge in graph.edges if len(edge) == 2]  # noqa: PLR2004 - from and to


def _draw_curve(source: tuple[float, float], target: tuple[float, float]) -> str:
    x1, y1 = source[0] + WIDTH, source[1] + HEIGHT / 2
    x2, y2 = target[0], target[1] + HEIGHT / 2
    if x2 < x1:  # An edge that closes a cycle goes around the boxes, so that it seems to touch no others.
        return f"M{x1:.0f} {y1:.0f}h{LEFT - 2}V{TOP - 7}H{x2 - LEFT + 2:.0f}V{y2:.0f}H{x2:.0f}"
    bend = max(24.0, (x2 - x1) / 2)
    return f"M{x1:.0f} {y1:.0f}C{x1 + bend:.0f} {y1:.0f} {x2 - bend:.0f} {y2:.0f} {x2:.0f} {y2:.0f}"


def _shorten_name(name: str) -> str:
    if len(name) <= _MAX_LABEL_LENGTH:
        return name
    head = _MAX_LABEL_LENGTH // 2
    tail = _MAX_LABEL_LENGTH - head - 1
    return f"{name[:head]}…{name[-tail:]}"
