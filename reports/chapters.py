"""The chapters of the specification: their titles and their order."""

from __future__ import annotations

TITLES = {
    "bootstrap": "Bootstrap",
    "nodes": "Nodes",
    "networking": "Networking",
    "storage": "Storage",
    "dns": "DNS",
    "certificates": "Certificates",
    "secrets": "Secrets",
    "identity": "Identity",
    "platform": "Platform",
    "observability": "Observability",
    "gitops": "GitOps",
    "risks": "Risks",
    "decisions": "Decisions",
    "planned": "Planned",
}
"""The chapters of the roadmap, in order. Others follow before the last one, by name."""
_LAST = "planned"


def key(chapter: str) -> str:
    """The chapter of a record in lower case with hyphens."""
    return chapter.strip().lower().replace(" ", "-") or "other"


def title(key: str) -> str:
    """The chapter's title."""
    return TITLES.get(key) or key.replace("-", " ").replace("_", " ").capitalize()


def place(key: str) -> tuple[int, str]:
    """Its place in the order."""
    known = list(TITLES)
    if key == _LAST:
        return len(known) + 1, ""
    return (known.index(key), "") if key in TITLES else (len(known), key)
