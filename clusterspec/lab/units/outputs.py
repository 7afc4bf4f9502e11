"""Publish a finished unit's outputs to Flux, as variables in the ConfigMap `UNIT-outputs`.

Flux cannot build a Kustomization that lists this ConfigMap in `postBuild.substituteFrom` until the ConfigMap
exists. The Kustomization therefore waits for the unit, just as `dependsOn` makes it wait for another Kustomization.
"""

import json
lazy from collections.abc import Mapping

lazy from clusterspec.lab.lab import Lab

SUFFIX = "-outputs"


def publish(lab: Lab, unit: str, values: Mapping[str, str]) -> None:
    """Apply the ConfigMap of a unit; no value may be a secret. Raises as `Lab.kubectl`."""
    # A reduced lab, such as the minimal lab, runs without Flux.
    if lab.is_subset:
        return
    metadata = {
        "name": unit.replace("_", "-") + SUFFIX,
        "namespace": "flux-system",
        # Flux reconciles at once, not after its retryInterval.
        "labels": {"reconcile.fluxcd.io/watch": "Enabled"},
    }
    lab.apply(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": values}))
