"""The inputs that all sources of signals share."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from clusterspec.check.health.fields import PodIndex, get_containers, get_pod_template, is_ready
from clusterspec.check.health.logs.sources import LogSource
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.web.exchange import Endpoint
from clusterspec.verify.regressions.scope import NO_CHANGE, ChangeScope
from clusterspec.verify.regressions.signals import Signal, Signals


@dataclass(frozen=True)
class SignalContext:
    """Access to the cluster and its websites.

    `failing_hosts` are already reported as failing. `login_urls` are the authorization endpoints to which the
    websites redirect.
    """

    survey: WebsiteSurvey
    api: Api
    logs: LogSource
    scope: ChangeScope = NO_CHANGE
    failing_hosts: Collection[str] = ()
    login_urls: Sequence[str] = ()

    @property
    def snapshot(self) -> Snapshot:
        """The cluster's objects. In ``verify``, all rollouts had finished when they were listed."""
        return self.survey.snapshot

    @cached_property
    def endpoints(self) -> dict[str, Endpoint]:
        """One responding endpoint of each working host."""
        return {
            name: endpoint
            for name, host in self.survey.hosts.items()
            if name not in self.failing_hosts
            for endpoint in self.survey.answering(host)[:1]
        }

    def keep_unreachable(self, before: Signals) -> Iterator[Signal]:
        """Yield as unknown the signals of hosts that are still published but cannot be checked now."""
        unreachable = self.survey.hosts.keys() - self.endpoints.keys()
        for signal in before.values():
            if signal.memory.get("host") in unreachable:
                yield replace(signal, state="unknown", detail="the host does not respond")

    def is_running(self, workload: Ref) -> bool:
        """Whether a workload has a ready pod."""
        return any(is_ready(pod) for _, pod in self.snapshot.derived(PodIndex).alive(workload))

    def list_images(self, workload: Ref) -> set[str]:
        """Return the image names of a workload or pod, without registry, path and version."""
        images = (
            str(spec.get("image", ""))
            for spec in get_containers(get_pod_template(self.snapshot.get(workload)))
        )
        return {image.partition("@")[0].rpartition("/")[2].partition(":")[0] for image in images}
