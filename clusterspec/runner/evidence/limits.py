"""Lists the caveats that a report prints, so that readers know what a passing run does not prove.

``tested.toml`` lists the products that were tested outside the lab: on their own (``alone``) or only against sample
responses (``recorded``).
"""

import tomllib
from collections.abc import Iterable
from pathlib import Path

from clusterspec.target.target import Target
lazy from clusterspec.lab.artifacts import pins

TESTED_VERSIONS_FILE = Path(__file__).with_name("tested.toml")
_LAB_CAVEAT = (
    "All machines of the lab share this machine's kernel, clock and disk; Talos and real machines are not "
    "tested."
)
_PLATFORM_PACKAGES = frozenset({"docker-registry", "nginx", "pdns-server"})
"""The lab's Debian packages that are platform components rather than tools."""
_EXTERNAL_CLIENT_NAME = "internet"


def describe_provider_limits(provider: str, root: Path | None = None) -> tuple[str, ...]:
    """Return the caveats for a provider type, such as "lab" or "existing". ``root`` is ignored."""
    del root
    if provider == "none":
        return ()
    tested = tomllib.loads(TESTED_VERSIONS_FILE.read_text(encoding="utf-8"))
    products_by_sentence = {
        "The scenarios were validated by fault injection in the lab with {}. Other versions may behave "
        "differently.": _list_lab_products(),
        "Individual probes were tested outside the lab with {}.": tested["alone"].items(),
        "These products were tested only with sample responses derived from their source code: {}.": tested[
            "recorded"
        ].items(),
    }
    listed = {sentence: _format_products(products) for sentence, products in products_by_sentence.items()}
    return (
        *([_LAB_CAVEAT] if provider == "lab" else []),
        *(sentence.format(products) for sentence, products in listed.items() if products),
    )


def describe_vantage_limits(target: Target) -> tuple[str, ...]:
    """Return a caveat if the inventory defines no machine that can send requests from the internet."""
    client = target.vantages.get(_EXTERNAL_CLIENT_NAME)
    if client is None or _EXTERNAL_CLIENT_NAME in target.inventory.vantages:
        return ()
    return (f"Access from the internet was not tested: public services were requested from {client.name}.",)


def _list_lab_products() -> Iterable[tuple[str, str]]:
    versions = pins.load()
    for product in (
        *versions.conda_pins(),
        *versions.modules,
        *versions.wheels,
        *versions.pythons,
        *versions.mavens,
    ):
        yield product.name, product.version.removeprefix("v")
    yield from (
        (product.package, product.series)
        for product in versions.packages
        if product.package in _PLATFORM_PACKAGES
    )


def _format_products(products: Iterable[tuple[str, str]]) -> str:
    return ", ".join(
        f"{name} {version}" for name, version in sorted(products, key=lambda product: product[0].lower())
    )
