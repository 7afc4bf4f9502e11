"""Determines what a roadmap line was tested against: the product that it names, or a substitute.

A line is one capability in the roadmap checklist. It may list `products`, such as Gitea, and `parts`, the components
that it involves. The absence of a substitute proves nothing: a product counts as tested only if the run observed it.
A line's "basis" is the weakest `EvidenceKind` of its products and of the substitutes for its parts.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from fnmatch import fnmatchcase

from clusterspec.reports.record.model import Product, RoadmapLine, Run, StandIn
from clusterspec.reports.record.past import PastRun

BUILD, PRODUCT, IMITATION, CANNED = KINDS = ("build", "product", "imitation", "canned")
"""The values of `StandIn.kind`."""
_IMAGE_PREFIX = "image "
_CANNED_PREFIXES = ("a web server with one answer of ", "a program that writes the conditions of Terraform")
"""Identify the canned responses in runs that were saved without `StandIn.kind`."""


class EvidenceKind(Enum):
    """The kind of product that a roadmap line was tested against, strongest evidence first."""

    NAMED = "the named product"
    OTHER = "another real product"
    IMITATION = "an imitation"
    UNIDENTIFIED = "an unidentified product"
    CANNED = "a canned response"


_BASIS_BY_KIND = {
    BUILD: EvidenceKind.NAMED,
    PRODUCT: EvidenceKind.OTHER,
    IMITATION: EvidenceKind.IMITATION,
    CANNED: EvidenceKind.CANNED,
}


@dataclass(frozen=True, slots=True)
class Environment:
    """The substitutes that runs recorded, the image repositories that they observed, and the roadmap's products."""

    stand_ins: tuple[StandIn, ...] = ()
    images: tuple[str, ...] = ()
    products: tuple[Product, ...] = ()

    @classmethod
    def from_runs(cls, runs: Sequence[Run | PastRun], lines: Iterable[RoadmapLine]) -> Environment:
        """Combine runs on one cluster."""
        stand_ins: dict[tuple[str, str], StandIn] = {}
        for stand_in in (stand_in for run in runs for stand_in in run.stand_ins):
            stand_ins.setdefault((stand_in.name, stand_in.stands_for), stand_in)
        keys = {key for run in runs for key in run.versions if key.startswith(_IMAGE_PREFIX)}
        return cls(
            tuple(stand_ins.values()),
            tuple(sorted(key.removeprefix(_IMAGE_PREFIX) for key in keys)),
            tuple(dict.fromkeys(product for line in lines for product in line.products)),
        )

    def find_recorded(self, name: str) -> tuple[StandIn, ...]:
        """Return the substitutes that the runs recorded for a product."""
        return tuple(stand_in for stand_in in self.stand_ins if stand_in.stands_for == name)

    def find_alternative(self, product: Product) -> tuple[StandIn, ...]:
        """Return the image that runs in a product's role, if the product's own image does not run."""
        image = None if self.find_image(product.images) else self.find_image(product.alternatives)
        return (StandIn(image, product.name, "the cluster runs this image", PRODUCT),) if image else ()

    def find_substitutes(self, part: str) -> tuple[StandIn, ...]:
        """Return the recorded substitutes for a line's part, or else the observed one."""
        product = next((product for product in self.products if product.name == part), Product(part))
        return self.find_recorded(part) or self.find_alternative(product)

    def find_image(self, patterns: Collection[str]) -> str | None:
        """Return an image repository whose last path segments match a pattern. Earlier patterns win."""
        matches = (
            image for pattern in patterns for image in self.images if fnmatchcase(f"/{image}", f"*/{pattern}")
        )
        return next(matches, None)

    def find_canned(self, scenario_id: str) -> list[StandIn]:
        """Return the stubs for the products that a Scenario Outline id names in brackets, as in ``id[Gitea]``."""
        row = scenario_id.partition("[")[2].removesuffix("]").split(", ")
        return [
            stand_in
            for stand_in in self.stand_ins
            if stand_in.stands_for in row and classify(stand_in) is EvidenceKind.CANNED
        ]


@dataclass(frozen=True, slots=True)
class Provenance:
    """The products behind a line's result. ``observed`` has entries such as "Gitea: image gitea/gitea".

    ``absent`` has the products that the line's text names, but that did not run, and neither did another real product
    in their role.
    """

    basis: EvidenceKind
    substitutes: tuple[StandIn, ...] = ()
    observed: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()

    @property
    def is_evidence(self) -> bool:
        """Whether passing scenarios verify the line."""
        return self.basis is not EvidenceKind.CANNED and not self.absent


def classify(stand_in: StandIn) -> EvidenceKind:
    """Return the kind of evidence that a test against this substitute provides."""
    if not stand_in.kind and stand_in.name.startswith(_CANNED_PREFIXES):
        return EvidenceKind.CANNED
    return _BASIS_BY_KIND.get(stand_in.kind, EvidenceKind.UNIDENTIFIED)


def find_weakest(bases: Iterable[EvidenceKind]) -> EvidenceKind:
    """Return the weakest kind of evidence."""
    return max(bases, key=list(EvidenceKind).index, default=EvidenceKind.UNIDENTIFIED)


def count_bases(bases: Iterable[EvidenceKind]) -> dict[str, int]:
    """Count the lines that hold, by what they were tested against."""
    totals = Counter(bases)
    return {basis.value: totals[basis] for basis in EvidenceKind if basis is not EvidenceKind.CANNED}


def describe_counts(totals: dict[str, int]) -> str:
    """Return "3 against the named product, 2 against another real product, 0 against an imitation"."""
    return ", ".join(
        f"{total} against {label}"
        for label, total in totals.items()
        if total or label != EvidenceKind.UNIDENTIFIED.value
    )


def trace_line(
    line: RoadmapLine, environment: Environment, executed: Collection[str], passed: Collection[str]
) -> Provenance:
    """Determine which products and substitutes a line was tested against.

    ``executed`` has the ids of the line's scenarios that ran, and ``passed`` the ids of the scenarios that passed.
    """
    products = [_trace_product(product, environment, passed) for product in line.products]
    if line.parts is None and not products:
        # Any substitute may be involved, but a canned response serves only the scenarios that name its product.
        involved = [
            stand_in for stand_in in environment.stand_ins if classify(stand_in) is not EvidenceKind.CANNED
        ]
    else:
        involved = [stand_in for part in line.parts or () for stand_in in environment.find_substitutes(part)]
    involved += [stand_in for name in executed for stand_in in environment.find_canned(name)]
    # Another build of a part weakens nothing, and does not identify the line's product either.
    bases = {product.basis for product in products} | set(map(classify, involved)) - {EvidenceKind.NAMED}
    product_substitutes = [stand_in for product in products for stand_in in product.substitutes]
    return Provenance(
        find_weakest(bases),
        tuple(dict.fromkeys((*product_substitutes, *involved))),
        tuple(entry for product in products for entry in product.observed),
        tuple(name for product in products for name in product.absent if name in line.text),
    )


def _trace_product(product: Product, environment: Environment, passed: Collection[str]) -> Provenance:
    recorded = environment.find_recorded(product.name)
    # A recorded substitute comes first, because its image may have the product's name.
    if recorded and (basis := find_weakest(map(classify, recorded))) is not EvidenceKind.NAMED:
        return Provenance(basis, recorded, absent=(product.name,) if basis is EvidenceKind.IMITATION else ())
    if image := environment.find_image(product.images):
        return Provenance(EvidenceKind.NAMED, recorded, (f"{product.name}: image {image}",))
    if scenario_id := next((name for name in product.scenarios if name in passed), None):
        return Provenance(EvidenceKind.NAMED, recorded, (f"{product.name}: scenario {scenario_id}",))
    if alternative := environment.find_alternative(product):
        return Provenance(EvidenceKind.OTHER, alternative)
    # Without a list of the cluster's images, or for a product that has no image, nothing shows that it did not run.
    absent = (product.name,) if product.images and environment.images else ()
    return Provenance(EvidenceKind.UNIDENTIFIED, recorded, (f"{product.name}: not observed",), absent)
