"""One user follows all how-to pages in one directory, so each page meets the files of the earlier ones.

Each page gets the cluster that its own test sets up. That test compares the output; this one compares exit statuses.
"""

import re
import shlex
import shutil
import tomllib
from dataclasses import dataclass, field, fields
from functools import partial

import pytest
import tomli_w

from clusterspec.core import paths
from clusterspec.target.inventory import ParsedInventory
from tests.apiserver import objects
from tests.apiserver import test_how_tos as how_tos
from tests.apiserver import test_tutorial as tutorial
from tests.apiserver.test_how_tos import user  # noqa: F401 - a fixture
from tests.apiserver.test_tutorial import cluster, reader  # noqa: F401 - fixtures
from tests.unit.nightly.services import CHECK, services
from tests.unit.probes.servers import Authority

BLOCK = re.compile(rf"{tutorial.BLOCK.pattern}|^```toml\n(?P<toml>.*?)^```", tutorial.BLOCK.flags)
SECTIONS = {section.name for section in fields(ParsedInventory)}
ALL_PAGES = (
    *("tutorial", "nightly", "check", "operators", "websites", "verify", "backups", "risks", "agents"),
    *("your-cluster", "your-scenarios", "decisions", "rebuild"),
)
SMALL_INVENTORY_FIRST = ("check", "nightly", "verify", "your-cluster")


def merge_tables(existing, added):
    if not (isinstance(existing, dict) and isinstance(added, dict)):
        return added
    return existing | {key: merge_tables(existing.get(key), value) for key, value in added.items()}


@dataclass
class ContinuingReader(tutorial.Reader):
    """Also adds each inventory example to inventory.toml. replacements: applied to the text of each page."""

    replacements: dict = field(default_factory=dict)

    def add_to_inventory(self, tables):
        file = self.folder / "inventory.toml"
        existing = tomllib.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
        file.write_text(tomli_w.dumps(merge_tables(existing, tables)), encoding="utf-8")

    def follow(self, page, red=()):
        text = (paths.ROOT / page).read_text(encoding="utf-8")
        for original, replacement in self.replacements.items():
            text = text.replace(original, replacement)
        for block in BLOCK.finditer(text):
            if block["toml"] or block["name"] == "inventory.toml":
                tables = tomllib.loads(block["toml"] or block["content"])
                is_for_pod = tables.get("cluster", {}).get("context") == "cluster"  # a separate file, in Git
                if tables.keys() <= SECTIONS and not is_for_pod:
                    self.add_to_inventory(tables)
            elif block["name"]:
                self.save_file(block)
            for command, printed in tutorial.commands(block["session"] or ""):
                output = self.expect_status(command, int("\nred: " in printed or command in red))
                # That page's own test is too slow for CI.
                if page == "docs/nightly.md" and command.startswith("clusterspec "):
                    assert tutorial.is_as_printed(output, printed.replace("home is", "… is")), output

    def expect_status(self, command, expected):
        if command.startswith("pip "):  # tests/products/nightly/first_night.py installs the package
            return ""
        if command.startswith("sudo "):
            command = shlex.join(["clusterspec", *shlex.split(command)[2:], "--write-to=units"])
        status, output, errors = self.run(command)
        assert status == expected, f"$ {command}\n{output}{errors}"
        return output


def follow_nightly(operator, tmp_path):
    """Both channels are on loopback, with a CA that only the inventory names."""
    tutorial.application(operator.cluster, "blog", "blog", objects.READY)
    authority = Authority.made(tmp_path, "channels")
    operator.add_to_inventory({"cluster": {"ca_file": str(authority.file)}})
    with services(authority.server("127.0.0.1")) as receiver:
        operator.program = (*operator.program[:2], receiver.port)
        operator.replacements = {
            "ntfys://ntfy.sh/$TOPIC": f"jsons://127.0.0.1:{receiver.port}/hook",
            "https://hc-ping.com": f"https://127.0.0.1:{receiver.port}",
            "$CHECK_UUID": CHECK,
        }
        operator.follow("docs/nightly.md")
    assert [event for event, _ in receiver.pings] == ["start", "success"]


def test_page_order_includes_every_tested_page():
    assert set(ALL_PAGES) == how_tos.FOLLOWED


@pytest.mark.parametrize("pages", [ALL_PAGES, SMALL_INVENTORY_FIRST], ids=["all", "small-inventory-first"])
def test_documented_commands_work_when_pages_are_followed_in_order(user, server_place, tmp_path, pages):  # noqa: F811 - the fixture
    special_cases = {
        "tutorial": tutorial.test_the_tutorial,
        "your-cluster": tutorial.test_the_draft_of_the_manual,
        "nightly": partial(follow_nightly, tmp_path=tmp_path),
        "websites": partial(how_tos.test_websites, tmp_path=tmp_path),
    }
    for page in pages:
        follow = special_cases.get(page) or getattr(how_tos, f"test_{page.replace('-', '_')}")
        with tutorial.loopback_node(server_place.empty_server()) as server:
            follow(ContinuingReader(server, user.folder, dict(user.environment), user.program))
        # The drafts require the applications of this page's cluster, which the next page does not have.
        shutil.rmtree(user.folder / "features/apps", ignore_errors=True)
