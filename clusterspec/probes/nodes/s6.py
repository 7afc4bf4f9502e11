"""The services that s6 supervises on a node: a script, and a parser of its output."""

import re
import shlex
from datetime import datetime, timedelta

from clusterspec.probes.nodes.supervised import NodeService, ServiceState

# Three lines per service: its name, its state (or the error of s6-svstat), and how often it has exited.
_ON_NODE = """\
cd /run/service || exit 1
command -v s6-svstat >/dev/null || { echo 's6-svstat is not installed on the node' >&2; exit 1; }
for d in */; do
  [ -d "$d" ] || continue
  echo "service ${d%/}"
  echo "state $(s6-svstat -o up,wantedup,paused,exitcode,signal,updownfor "$d" 2>&1)"
  echo "deaths $(s6-svdt "$d" 2>/dev/null | wc -l)"
done
"""
SCRIPT = f"chroot /proc/1/root /bin/sh -c {shlex.quote(_ON_NODE)}"
"""The script for a shell in the node's process namespace; it runs with the node's own files."""

_SERVICE = re.compile(r"^service (?P<name>.+)\nstate (?P<state>.*)\ndeaths +(?P<deaths>\d+)$", re.MULTILINE)
_STATE = re.compile(r"^(true|false) (true|false) (true|false) (-?\d+) (\S+) (\d+)$")


def parse(text: str, now: datetime) -> tuple[NodeService, ...]:
    """Return the services, sorted by name, from the script's output at the time `now` (UTC)."""
    services = [
        _parse_service(match["name"], match["state"], int(match["deaths"]), now)
        for match in _SERVICE.finditer(text)
    ]
    return tuple(sorted(services, key=lambda service: service.name))


def _parse_service(name: str, state: str, deaths: int, now: datetime) -> NodeService:
    match = _STATE.match(state)
    if match is None:
        # s6-svstat failed, so no s6-supervise process is running that would restart the service.
        return NodeService(name, ServiceState.FAILED, None, deaths, state)
    up, wanted, paused = (word == "true" for word in match.group(1, 2, 3))
    exit_code, signal_name = int(match[4]), match[5]
    since = now - timedelta(seconds=int(match[6]))
    if up and paused:
        return NodeService(name, ServiceState.PAUSED, since, deaths)
    if up:
        return NodeService(name, ServiceState.RUNNING if wanted else ServiceState.STOPPING, since, deaths)
    detail = f"killed by {signal_name}" if signal_name != "NA" else f"exit code {exit_code}"
    stopped_on_request = signal_name in {"SIGTERM", "NA"} and exit_code <= 0  # -1 where a signal ended it
    kind = ServiceState.STOPPED if stopped_on_request and not wanted else ServiceState.FAILED
    return NodeService(name, kind, since, deaths, detail)
