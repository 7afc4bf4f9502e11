"""Find the scripts and style sheets that a page needs in order to render."""

import re
from contextlib import suppress
from html.parser import HTMLParser
from urllib.parse import urljoin, urlsplit

from clusterspec.probes.web.pages import Page


def list_asset_paths(page: Page) -> list[str]:
    """Return the paths, including queries, of a page's same-host scripts and style sheets."""
    reader = _AssetLinkParser(page.url)
    # Unlike a browser, the parser would skip all that follows an unclosed "<![CDATA[".
    reader.feed(page.response.text.replace("<![", "<! ["))
    return list(dict.fromkeys(reader.paths))


def find_quoted_paths(prefix: str, page: Page) -> list[str]:
    """Return the quoted paths in a page or script that are at or below a prefix."""
    quoted = rf"""["'`]({re.escape(prefix.rstrip("/"))}(?:/[\w./-]{{0,200}})?)["'`?]"""
    return list(dict.fromkeys(re.findall(quoted, page.response.text, re.ASCII)))


class _AssetLinkParser(HTMLParser):
    def __init__(self, url: str) -> None:
        super().__init__()
        self._host, self._base = urlsplit(url).netloc, url
        self.paths: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = {name: value or "" for name, value in attrs}
        is_sheet = tag == "link" and attributes.get("rel", "").lower() == "stylesheet"
        link = attributes.get("src" if tag == "script" else "href", "").strip()
        with suppress(ValueError):
            if link and tag == "base":
                self._base = urljoin(self._base, link)
            elif link and (tag == "script" or is_sheet):
                url = urlsplit(urljoin(self._base, link))
                if url.netloc == self._host:
                    self.paths.append(url._replace(scheme="", netloc="", fragment="").geturl() or "/")
