"""Finds the substitutes that ran instead of the products that a scenario names, such as VictoriaLogs for Loki."""

import re
import tomllib
from collections.abc import Iterator
from dataclasses import replace
from functools import cache

from clusterspec.core import paths, text
from clusterspec.reports.evaluation.substitutes import BUILD, Environment
from clusterspec.reports.record.model import Product, Run, Scenario, StandIn, Verdict

_EXECUTED = frozenset({Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN})
_REPOSITORY_FEATURES = "features/decisions/repository/"


class ProductSubstitutes:
    """The substitutes of one run, by the names that features use for the replaced products."""

    def __init__(self, run: Run) -> None:
        environment = Environment.from_runs([run], run.roadmap.lines if run.roadmap else ())
        if environment.images:  # the built-in features name the built-in roadmap's products on every cluster
            environment = replace(environment, products=(*environment.products, *_load_builtin_products()))
        self._by_name = {name: found for name, found in _list_substitutes(environment) if found}
        # The longest name comes first, so that "Harbor's cache" is not read as "Harbor".
        names = "|".join(map(re.escape, sorted(self._by_name, key=len, reverse=True)))
        self._pattern = re.compile(rf"(?<![\w./-])(?:{names})(?![\w/-])")

    def describe(self, scenario: Scenario) -> tuple[str, ...]:
        """Return a sentence for each replaced product in the titles and steps of a scenario that used the cluster."""
        if (
            not self._by_name
            or scenario.verdict not in _EXECUTED
            or scenario.feature_file.startswith(_REPOSITORY_FEATURES)
        ):
            return ()
        wording = "\n".join((scenario.feature, scenario.name, *(step.text for step in scenario.steps)))
        names: dict[str, str] = {}
        for name in self._pattern.findall(wording):
            names.setdefault(text.join_with_and([entry.name for entry in self._by_name[name]]), name)
        return tuple(f"Substitute for {name}: {substitute}" for substitute, name in names.items())


def _list_substitutes(environment: Environment) -> Iterator[tuple[str, list[StandIn]]]:
    products = {product.name: product for product in reversed(environment.products)}
    components = dict.fromkeys((*products, *(stand_in.stands_for for stand_in in environment.stand_ins)))
    for component in components:
        found = environment.find_substitutes(component)
        images = products[component].images if component in products else ()
        if not found and images and not environment.find_image(images):
            # The product does not run, so the substitute for a part, such as "Harbor's cache", has done its job.
            parts = (part for part in components if part.startswith(f"{component}'"))
            found = tuple(stand_in for part in parts for stand_in in environment.find_substitutes(part))
        # "Loki and Promtail" has two names, unlike a description such as "the providers of Flux and authentik".
        for name in component.split(" and ") if component[:1].isupper() else [component]:
            yield name, [stand_in for stand_in in found if stand_in.kind != BUILD]


@cache
def _load_builtin_products() -> tuple[Product, ...]:
    products = tomllib.loads((paths.FEATURES / "roadmap.toml").read_text(encoding="utf-8"))["products"]
    return tuple(
        Product(name, tuple(table.get("images", ())), alternatives=tuple(table.get("alternatives", ())))
        for name, table in products.items()
    )
