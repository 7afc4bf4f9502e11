"""Renders the page of a run whose evidence is not kept, so that links to the run and its scenarios still work."""

from clusterspec.reports.pages import templating
from clusterspec.reports.record.past import PastRun

PAGE = "index.html"


def render(run: PastRun, *, has_results: bool) -> str:
    """Return the HTML. With ``has_results``, it links to the ``results.json`` beside it."""
    return templating.load_template("short.html").render(run=run, has_results=has_results)
