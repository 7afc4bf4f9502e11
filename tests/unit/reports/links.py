"""Follows the links of saved or published pages, without the code that writes them."""

from functools import cache
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote


class _Anchors(HTMLParser):
    def __init__(self, source):
        super().__init__()
        self.ids, self.links = set(), set()
        self.feed(source)

    def handle_starttag(self, tag, attrs):
        given = dict(attrs)
        self.ids.add(given.get("id"))
        if tag == "a" and "href" in given:
            self.links.add(given["href"])


def find_broken_links(folder: Path) -> list[str]:
    """Return each link, on any page below a folder, whose file or anchor is missing or outside that folder."""
    read = cache(lambda page: _Anchors(page.read_text()))
    pages = [page.resolve() for page in folder.rglob("*.html") if page.name != "pytest.html"]
    assert pages
    broken = []
    for page in pages:
        for link in read(page).links:
            path, _, anchor = link.partition("#")
            target = (page.parent / unquote(path)).resolve() if path else page
            exists = target.is_file() and target.is_relative_to(folder.resolve())
            if not exists or (anchor and anchor not in read(target).ids):
                broken.append(f"{page.relative_to(folder.resolve())}: {link}")
    return sorted(broken)
