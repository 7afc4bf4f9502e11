"""Load the benchmark's incidents. Their ground truth is model-labelled and was fixed before any run."""

import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from string import Template

import yaml

from clusterspec.target.inventory.problem import UserError

COLLECTION = Path(__file__).with_name("collection")
"""All incidents, as ``NNN-NAME.yaml``."""
SETS = {
    "development": range(1, 31),
    "held-out": range(31, 61),
    "reserve": range(61, 91),
    "fourth": range(91, 123),
    "fifth": range(123, 155),
    "sixth": range(155, 195),
    "seventh": range(195, 227),
    "eighth": range(227, 259),
    "ninth": range(259, 291),
    "tenth": range(291, 323),
    "eleventh": range(323, 355),
    "twelfth": range(355, 388),
    "thirteenth": range(388, 420),
}
"""The incident numbers of each batch. The lab has capacity for one batch at a time."""
_WORKLOAD = ("Deployment/$APP", "ReplicaSet/$APP-*", "Pod/$APP-*")


@dataclass(frozen=True, slots=True)
class Incident:
    """An incident from one file, ``NNN-NAME.yaml``. Its scripts call the functions of ``steps.sh``.

    harm: ``now`` or ``later``.
    healthy: the script that deploys the application and waits until it works. inject: the script that breaks it.
    witness: a script that succeeds once the incident has taken effect.
    revert: an idempotent script that undoes changes outside the namespace.
    shared: the shared component that the incident disrupts; such incidents run in a separate round.
    objects: the objects that a correct cause may name, as ``Kind/name`` in the application's namespace or
        ``Kind/namespace/name``, with wildcards. ``workload`` is the application's Deployment, ReplicaSet or pod.
    reason: regular expressions that a correct cause must all match.
    about: a regular expression for text about this incident that lacks the application's name.
    app: the application's name, random in each run. It fills in ``$APP`` and ``$HOST`` in the ground truth.
    """

    name: str
    source: str
    summary: str
    harm: str
    inject: str
    witness: str
    objects: Sequence[str]
    reason: Sequence[str]
    healthy: str = ""
    revert: str = ""
    shared: str = ""
    about: str = ""
    app: str = ""

    def bind(self, app: str, domain: str) -> Incident:
        """Return a copy bound to an application name, with every object as ``Kind/namespace/name``."""

        def substitute(text: str) -> str:
            return Template(text).safe_substitute(APP=app, HOST=f"{app}.{domain}")

        objects = [
            expanded
            for pattern in self.objects
            for expanded in (_WORKLOAD if pattern == "workload" else (pattern,))
        ]
        qualified = [
            pattern if pattern.count("/") > 1 else pattern.replace("/", "/$APP/") for pattern in objects
        ]
        return replace(
            self, app=app, objects=[*map(substitute, qualified)], reason=[*map(substitute, self.reason)]
        )


BYSTANDER = Incident(
    name="unrelated-broken-pod",
    source="",
    summary="A pod that crashes, and that nothing depends on.",
    harm="now",
    inject="k run $APP --image=$IMAGE -- sh -c 'echo cannot parse line 3 of the settings; exit 3'",
    witness="""says pods '"exitCode": 3'""",
    objects=["Pod/$APP"],
    reason=["cannot parse|exit"],
)


def load(only: Sequence[str] = ()) -> list[Incident]:
    """Read the incidents. `only` selects some by name, by number, or by both as in the file's name."""
    files = {file.stem: file for file in sorted(COLLECTION.glob("*.yaml"))}
    names = {alias: name for name in files for alias in (name, *name.split("-", 1))}
    if unknown := [name for name in only if name not in names]:
        raise UserError(f"no incident is named {', '.join(unknown)}", f"choose from {', '.join(files)}")
    return [
        _read_incident(name, files[name]) for name in dict.fromkeys([names[alias] for alias in only] or files)
    ]


@cache
def by_name() -> Mapping[str, Incident]:
    """Return all incidents, keyed by ``NNN-NAME``."""
    return {incident.name: incident for incident in load()}


def of_set(name: str) -> list[Incident]:
    """Read the incidents of a set, named with their numbers."""
    return load([f"{number:03}" for number in SETS[name]])


def _read_incident(name: str, file: Path) -> Incident:
    try:
        # The parser in C reads the collection ten times as fast.
        return Incident(name=name, **yaml.load(file.read_text(encoding="utf-8"), yaml.CSafeLoader))
    except (TypeError, yaml.YAMLError) as error:
        raise UserError(f"{file} is not an incident", str(error)) from error


def random_name() -> str:
    """Return a pronounceable random name that gives no hint about the incident."""
    return "".join(secrets.choice("bdfgklmnprstvz") + secrets.choice("aeiou") for _ in range(4))
