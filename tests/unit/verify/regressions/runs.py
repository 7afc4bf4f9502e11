"""Consecutive runs of one source of signals."""

import copy
import json
from dataclasses import replace
from types import SimpleNamespace

from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core import text
from clusterspec.verify import changes
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.regressions.checking import compare_source
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.scope import ChangeScope
from tests.unit.check.websites.routes import snapshot
from tests.unit.check.websites.world import backend


def workload(name="wiki", image=None, **container):
    objects = backend(name)
    objects[2]["spec"]["containers"][0].update(image=image or name, **container)
    return objects


class Runs:
    """Each call is compared with the previous one, and returns the findings as "object: reason"."""

    def __init__(self, world, source):
        self._world, self._source, self._record, self._fingerprint = world, source, None, None
        self.result = None

    def __call__(self, *objects, api=None, logs=None, at=None):
        current = snapshot(*copy.deepcopy(objects))
        current.taken = at or current.taken
        fingerprint = changes.build_from_objects(copy.deepcopy(objects), HmacKey(b"of the test"))
        fingerprint = replace(fingerprint, taken=text.format_timestamp(current.taken))
        context = SignalContext(
            WebsiteSurvey(current, self._world.visitor()),
            api,
            logs,
            ChangeScope(self._fingerprint, fingerprint),
        )
        self.result = compare_source(context, "signal", self._source, self._record)
        stored = [
            replace(entry, fact=json.loads(json.dumps(entry.fact))) for entry in self.result.observations
        ]
        self._record, self._fingerprint = (
            SimpleNamespace(steps=[SimpleNamespace(observations=stored)]),
            fingerprint,
        )
        return sorted(
            {
                f"{finding.object}: {finding.reason}{' (warning)' * finding.warning}"
                for finding in self.result.findings
            }
        )
