"""Takes down a pod's VPN tunnel for a scenario. Cleanup deletes the pod so that it is recreated."""

from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import routes
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads.products import Running
from clusterspec.target import vantages
from clusterspec.target.resources import objects
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity
from clusterspec.target.target import Target


class TunnelOutages(NamedResourceFactory[str]):
    """Takes down tunnel interfaces in pods. If the run is killed, the VPN client's health check restores the tunnel."""

    gone = "the pod whose tunnel was interrupted is deleted"

    def __init__(self, target: Target, api: Api, run: RunIdentity) -> None:
        super().__init__(run)
        self._target, self._api = target, api

    def make(self, pod: Running, address: str) -> str:
        """Take down the interface by which a pod reaches an address; return its name. Raises CannotObserve."""
        subject = f"the tunnel of {pod.namespace}/{pod.name}"
        vpn_container = next((container for container in pod.containers if container.routes), None)
        if vpn_container is None:
            raise CannotObserve(subject, self._api.vantage.name, "no container has the capability NET_ADMIN")
        container_shell = vantages.in_pod(self._target, pod.namespace, pod.name, container=vpn_container.name)
        route = routes.get_first_hops(container_shell, [address])[address]
        if not isinstance(route, routes.Hop):
            raise CannotObserve(subject, container_shell.name, str(route))
        self._note(f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}")
        if (process := container_shell.run(["ip", "link", "set", route.interface, "down"])).returncode:
            raise CannotObserve(subject, container_shell.name, str(process))
        return route.interface

    def _take_away(self, name: str) -> None:
        """Delete the pod, whose API path is `name`, so that its replacement has a working tunnel."""
        objects.delete(self._api, name, "the replacement of the pod")
