"""Adapts the links of a page when it is copied to another folder.

A page is rendered for its run's folder. A link to a file that stays there begins with ``./``, and a link to another run
with ``../``. A link without such a prefix leads to a page that is always copied along with it.
"""

import posixpath
import re
from collections.abc import Callable
from functools import cache

_LINK = re.compile(rb'(?<= href=")\.\.?/[^"#]*')
"""Text from a cluster cannot match, because its quotes are escaped."""


def relocate(page: bytes, source: str, destination: str, rename: Callable[[str], str] = str) -> bytes:
    """Return a page for the folder ``destination`` instead of ``source``. Both are relative to the main folder of runs.

    ``rename`` maps a path to its place in a published copy that has another layout.
    """

    @cache
    def move(link: bytes) -> bytes:
        target = rename(posixpath.normpath(posixpath.join(source, link.decode())))
        path = posixpath.relpath(f"/{target}", f"/{rename(destination)}")
        return (path if path.startswith("../") else f"./{path}").encode()

    return _LINK.sub(lambda match: move(match[0]), page)
