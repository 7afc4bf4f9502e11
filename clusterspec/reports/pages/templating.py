"""Loads the Jinja templates, stylesheets and scripts of the HTML reports, and registers the template filters."""

import base64
import hashlib
import re
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import cache, partial
from pathlib import Path
from typing import Any

import jinja2
from jinja2 import Environment, FileSystemLoader, StrictUndefined, Template
from jinja2.bccache import Bucket, FileSystemBytecodeCache
from markupsafe import Markup, escape

from clusterspec.core import text
from clusterspec.core.findings.excerpts import read_change
from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.states import ScenarioState, find_closest
from clusterspec.reports.pages import view
from clusterspec.reports.record.model import Cause, Verdict
from clusterspec.reports.text import console
from clusterspec.reports.text.log_lines import has_revision_note, list_notes, split_message

MAX_ENTRIES = 200
"""Maximum number of problems, and of warnings, on one page."""
_TEMPLATES = Path(__file__).with_name("templates")
_VERBATIM_OR_CODE_SPAN = re.compile(
    r'<(pre(?! class="error")|code|title|svg|style|script)\b.*?</\1>|<[^>`]*`[^>]*>|(?<!`)`([^`<\n]+)`(?!`)',
    re.DOTALL,
)
"""Matches an element or a tag whose backticks must stay, or else a text between backticks."""


def load_template(name: str) -> Template:
    """Return the template for an output file, such as ``index.html``."""
    return _environment().get_template(f"{name}.j2")


@cache
def read_static_file(name: str) -> Markup:
    """Return a static file from the templates folder, unescaped."""
    return Markup((_TEMPLATES / name).read_text("utf-8"))  # noqa: S704 - without data


def load_styles(*names: str) -> Markup:
    """Concatenate the named stylesheets."""
    return Markup("").join(read_static_file(f"{name}.css") for name in names)


def load_scripts(*names: str) -> Markup:
    """Concatenate the named scripts."""
    return Markup("").join(read_static_file(f"{name}.js") for name in names)


def compute_csp_hash(code: str) -> str:
    """Return a script's SHA-256 hash for the page's Content-Security-Policy."""
    return base64.b64encode(hashlib.sha256(code.encode()).digest()).decode("ascii")


class _TemplateCache(FileSystemBytecodeCache):
    """Keeps compiled templates beside Python's bytecode, because compiling them is a large part of a short run."""

    def __init__(self) -> None:
        super().__init__(str(_TEMPLATES.with_name("__pycache__")), "template-%s.pyc")

    def get_source_checksum(self, source: str) -> str:
        # The compiled code also depends on Jinja's version and on the options in this file.
        return super().get_source_checksum(f"{jinja2.__version__}{Path(__file__).read_text('utf-8')}{source}")

    def load_bytecode(self, bucket: Bucket) -> None:
        with suppress(Exception):  # a damaged file is compiled again
            super().load_bytecode(bucket)

    def dump_bytecode(self, bucket: Bucket) -> None:
        if not sys.dont_write_bytecode:
            with suppress(OSError):  # the installation may be read-only
                super().dump_bytecode(bucket)


class _Page(Template):
    """Renders `text` in backticks as <code>. This is done on the finished page, whose values are already escaped."""

    def render(self, *args: Any, **kwargs: Any) -> str:
        return _VERBATIM_OR_CODE_SPAN.sub(
            lambda match: f"<code>{match[2]}</code>" if match[2] else match[0],
            super().render(*args, **kwargs),
        )


@cache
def _environment() -> Environment:
    environment = Environment(
        loader=FileSystemLoader(_TEMPLATES),
        bytecode_cache=_TemplateCache(),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        # A record may have been written by another program, so every text is cleaned again.
        finalize=_finalize,
    )
    environment.template_class = _Page
    # Jinja does not annotate the type of its filters.
    filters: dict[str, Any] = environment.filters  # pyright: ignore[reportUnknownMemberType, reportUnknownVariableType]
    filters.update(
        duration=text.format_duration,
        when=text.format_display_time,
        minute=_format_minute,
        day=_format_day,
        counted=text.pluralize,
        sentence=text.ensure_full_stop,
        first_line=text.first_line,
        few=text.join_with_and,
        shortened=console.shorten_message,
        with_log_lines=partial(split_message, shorten=console.shorten_message),
        notes=partial(list_notes, shorten=console.shorten_message),
        reasons=folding.count_by_reason,
        varied=folding.sample_by_reason,
        title_of_chapter=view.get_category_title,
        anchor=view.anchor_of,
        literal=_keep_backticks,
        closest=find_closest,
        closest_in=_find_closest_in,
        by_verdict=_group_by_verdict,
        preceding_change=_get_preceding_change,
        began_with_revision=has_revision_note,
    )
    environment.globals["most"] = MAX_ENTRIES  # pyright: ignore[reportUnknownMemberType, reportArgumentType]
    return environment


def _keep_backticks(words: str) -> Markup:
    """Escape a step's text, in which a backtick is part of an argument."""
    return escape(text.sanitize_text(words)).replace("`", Markup("&#96;"))


def _get_preceding_change(cause: Cause) -> str:
    """Return the change behind a cause. A note about the revision with which it began says more than a guess."""
    return cause.change or ("" if has_revision_note(cause) else read_change(cause.evidence))


def _find_closest_in(ids: Iterable[str], states: Mapping[str, ScenarioState]) -> ScenarioState | None:
    return find_closest(states[name] for name in ids if name in states)


def _group_by_verdict(verdicts: Mapping[str, Verdict]) -> list[tuple[Verdict, list[str]]]:
    """Return the ids of each verdict that occurs, the red ones first."""
    order = sorted(Verdict, key=lambda verdict: not verdict.red)
    groups = ((wanted, [name for name, verdict in verdicts.items() if verdict is wanted]) for wanted in order)
    return [(verdict, ids) for verdict, ids in groups if ids]


def _format_minute(stamp: str) -> str:
    return text.format_display_time(stamp)[:16]


def _format_day(stamp: str) -> str:
    return text.format_display_time(stamp)[:10]


def _finalize(value: object) -> object:
    return text.sanitize_text(value) if type(value) is str else value
