"""Parse source files with tree-sitter, within a CPU time limit."""

import importlib
import time
from functools import cache
from typing import Any

lazy from tree_sitter import Language, Node, Parser

from clusterspec.bootstrap.repository.reading import limits
from clusterspec.core import extras

_CHUNK_BYTES = 1024


def parse_source(language: str, source: bytes) -> Node:
    """Parse "bash" or "hcl" source and return the root node.

    Raises ``limits.LimitExceeded`` on timeout: the parser takes quadratic time on some invalid input.
    """
    deadline = time.thread_time() + limits.PARSE_SECONDS

    def read_chunk(offset: int, _: Any) -> bytes:
        return source[offset : offset + _CHUNK_BYTES] if time.thread_time() < deadline else b""

    parser = _load_parser(language)
    # Only chunked parsing can be interrupted, but its tree is slow to read. So a large file is parsed twice: in
    # chunks to check the time limit, and then as a whole.
    if len(source) > limits.SMALL_SOURCE_BYTES:
        parser.parse(read_chunk)
        if time.thread_time() >= deadline:
            raise limits.LimitExceeded(f"it was not parsed within {limits.PARSE_SECONDS} seconds")
    return parser.parse(source).root_node


@cache
def _load_parser(language: str) -> Parser:
    extras.require("repository")
    return Parser(Language(importlib.import_module(f"tree_sitter_{language}").language()))
