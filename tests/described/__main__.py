"""Verify the table of a product against its makers' description, or write it anew. The table says which to give."""

import argparse
import difflib
import hashlib
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from tests.described import PRODUCTS, readers, traffic
from tests.described.facts import Description, Fact, document, file_of

MARK = "# Written by `python -m tests.described` from here on.\n"


def digest(given: Path, patterns: list[str]) -> str:
    """Of a file; or of a folder's files that match, one after the other, by the order of their paths."""
    files = [given] if given.is_file() else sorted({file for each in patterns for file in given.glob(each)})
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()


def used(product: str, description: Description) -> tuple[list[str], str]:
    """What differs from the description, and the table of the facts that were needed to tell."""
    wrong = [*traffic.of_probes(product, description), *traffic.of_recordings(product, description)]
    lines = []
    for operation in sorted(description.used, key=lambda one: one.split()[::-1]):
        lines += ["", f"[published.{json.dumps(operation)}]"]
        lines += (f'"{place}" = "{fact}"' for place, fact in sorted(description.used[operation].items()))
    return wrong, "".join(f"{line}\n" for line in lines)


def absent(product: str, folder: Path) -> Iterator[str]:
    """For a product without a description: the paths, names and words of its table that its sources do not have."""
    for operation, facts in document(product)["by_hand"].items():
        text = "".join((folder / each).read_text(encoding="utf-8") for each in facts["source"])
        places = {place: Fact.parse(fact) for place, fact in facts.items() if place not in {"source", "says"}}
        names = {operation.split()[1], *(word for fact in places.values() for word in fact.of)}
        names |= {name for place in places for name in place.split(".")[1:]} - {"[]", "*"}
        lacking = [name for name in sorted(names) if not re.search(rf'["`]{re.escape(name)}["`,]', text)]
        lacking += [words for words in facts.get("says", ()) if words not in text]
        yield from (f"{operation}: its sources do not have {name}" for name in lacking)


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.described", description=__doc__)
    parser.add_argument("product", choices=[each for each in PRODUCTS if "sha256" in document(each)])
    parser.add_argument("description", type=Path, help="a file or a folder")
    parser.add_argument(
        "--write", action="store_true", help="write the facts that probes and recordings need"
    )
    asked = parser.parse_args(arguments)
    product, given, known = asked.product, asked.description, document(asked.product)
    if not given.exists():
        parser.error(f"{given} does not exist")
    sources = [each for facts in known["by_hand"].values() for each in facts["source"]]
    if (found := digest(given, known.get("files", sources))) not in known["sha256"].values():
        print(f"The SHA-256 of {given} is {found}. If it is meant, add it to {file_of(product).name}.")
        return 1
    if "reader" in known:
        wrong, table = used(product, readers.description(product, readers.READERS[known["reader"]](given)))
        head, _, kept = file_of(product).read_text(encoding="utf-8").partition(MARK)
        if not asked.write:
            wrong += difflib.unified_diff(
                kept.splitlines(), table.splitlines(), "table", str(given), lineterm=""
            )
        elif not wrong:
            file_of(product).write_text(head + MARK + table, encoding="utf-8")
    else:
        wrong = list(absent(product, given))
    print("\n".join(wrong) or f"{file_of(product).name} agrees with {given}.")
    return int(bool(wrong))


if __name__ == "__main__":
    sys.exit(main())
