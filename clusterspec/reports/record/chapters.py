"""Titles and display order of the specification's categories, which run records call chapters."""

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
"""The roadmap's categories in display order. Other categories sort by name, just before "Planned"."""
_LAST = "planned"


def normalize_name(chapter: str) -> str:
    """Normalise a category name to lower case with hyphens."""
    return chapter.strip().lower().replace(" ", "-") or "other"


def title(key: str) -> str:
    """Return a category's display title."""
    return TITLES.get(key) or key.replace("-", " ").replace("_", " ").capitalize()


def get_sort_key(key: str) -> tuple[int, str]:
    """Return a category's sort key."""
    order = list(TITLES)
    if key == _LAST:
        return len(order) + 1, ""
    return (order.index(key), "") if key in TITLES else (len(order), key)
