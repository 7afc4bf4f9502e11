"""Texts as trees of tree-sitter, within the limits."""

from __future__ import annotations

import importlib
import time
from functools import cache
from typing import TYPE_CHECKING, Any

from clusterspec import extras
from clusterspec.repository.reading import limits

if TYPE_CHECKING:
    from tree_sitter import Node, Parser

_PIECE = 1024


def parsed(language: str, source: bytes) -> Node:
    """The root of a text in "bash" or "hcl".

    Raises ``limits.Beyond``: on some faulty texts, a parser takes quadratic time.
    """
    end = time.thread_time() + limits.PARSE_SECONDS

    def piece(at: int, _: Any) -> bytes:
        return source[at : at + _PIECE] if time.thread_time() < end else b""

    parser = _parser(language)
    # A tree that was read in pieces gives the text of a node slowly, so the pieces only try the text.
    if len(source) > limits.QUICK_SOURCE:
        parser.parse(piece)
        if time.thread_time() >= end:
            raise limits.Beyond(f"it was not parsed within {limits.PARSE_SECONDS} seconds")
    return parser.parse(source).root_node


@cache
def _parser(language: str) -> Parser:
    extras.require("repository")
    from tree_sitter import Language, Parser  # noqa: PLC0415 - of the extra

    return Parser(Language(importlib.import_module(f"tree_sitter_{language}").language()))
