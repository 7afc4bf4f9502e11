"""For each rule, objects that it reports and objects that look alike and are harmless; a folder for each subject.

An example fills the `Site` that it is given. One that needs more, such as raw logs, returns its snapshot.
"""

import importlib
import pkgutil
from collections import defaultdict

FAILING = defaultdict(list)
HARMLESS = defaultdict(list)


def _registering(examples, rules):
    def register(build):
        for rule in rules:
            examples[rule].append(build)
        return build

    return register


def failing(*rules):
    return _registering(FAILING, rules)


def harmless(*rules):
    return _registering(HARMLESS, rules)


def load():
    """Fill `FAILING` and `HARMLESS`."""
    for module in pkgutil.walk_packages(__path__, f"{__name__}."):
        importlib.import_module(module.name)
