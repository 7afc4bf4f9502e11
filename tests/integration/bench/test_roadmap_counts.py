"""The published roadmap counts are those of ``python -m bench.roadmap``."""

from pathlib import Path

from bench import roadmap
from clusterspec.reports.evaluation.substitutes import EvidenceKind
from clusterspec.reports.pages.whole_roadmap import count_holding

ROOT = Path(__file__).parents[3]


def test_the_figures_have_the_current_roadmap_counts():
    stages = roadmap.merge_cumulatively()
    rows = list(stages.values())[-1].rows
    *_, unidentified = count_holding(rows).values()
    canned = [row for row in rows if row.provenance and row.provenance.basis is EvidenceKind.CANNED]
    assert unidentified == 0
    assert not any(row.holds for row in canned)

    figures = (ROOT / "docs/figures.md").read_text(encoding="utf-8")
    assert roadmap.format_table(stages) in figures
    assert f"Another {len(canned)} lines pass only against canned responses" in figures
    assert f"The roadmap has {len(rows)} lines." in figures
