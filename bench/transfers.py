"""Benchmark transferring and comparing a 10,000-record zone against a plain dnspython transfer.

A PowerDNS server on loopback serves the zone.
"""

import argparse
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import dns.query
import dns.zone

from clusterspec.lab.artifacts import tools
from clusterspec.probes.nameservers import dns as names
from clusterspec.probes.nameservers import transfer, zone
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.transfer import Transferred
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually

RECORDS = 10_000
ZONE = "large.example."
HERE = LocalVantage("this machine")
LOOPBACK = "127.0.0.1"


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Transfer the zone alternately with dnspython and with the suite's probe."""
    with _serve_zone() as port:
        expected = _transfer_with_probe(port)
        for _ in range(args.runs):
            baseline_seconds = _time_call(lambda: _transfer_with_dnspython(port))
            probe_seconds = _time_call(lambda: str(zone.compare(expected, _transfer_with_probe(port))))
            yield {
                "dnspython alone, s": baseline_seconds,
                "transfer and comparison, s": probe_seconds,
                "the second as a multiple of the first (aim: at most 1.5)": probe_seconds / baseline_seconds,
            }


def _time_call(call: Callable[[], object]) -> float:
    start_time = time.perf_counter()
    call()
    return time.perf_counter() - start_time


def _transfer_with_dnspython(port: int) -> dns.zone.Zone:
    return dns.zone.from_xfr(dns.query.xfr(LOOPBACK, ZONE, port=port, relativize=False), relativize=False)


def _transfer_with_probe(port: int) -> frozenset[transfer.Record]:
    result = transfer.fetch(HERE, LOOPBACK, ZONE, port=port)
    if not isinstance(result, Transferred) or len(result.records) < RECORDS:
        raise OSError(f"the zone transfer is not complete: {result}")
    return result.records


@contextmanager
def _serve_zone() -> Generator[int]:
    """Serve the zone on a free port of the loopback."""
    with tempfile.TemporaryDirectory() as folder:
        with socket.socket() as free:
            free.bind((LOOPBACK, 0))
            port = int(free.getsockname()[1])
        directory = Path(folder)
        hosts = "".join(f"host{number} IN A 192.0.2.{number % 250 + 1}\n" for number in range(RECORDS))
        soa = f"$TTL 300\n@ IN SOA ns.{ZONE} hostmaster.{ZONE} 1 3600 600 86400 300\n@ IN NS ns.{ZONE}\n"
        (directory / "zone").write_text(f"{soa}ns IN A 192.0.2.1\n{hosts}")
        (directory / "named.conf").write_text(
            f'zone "{ZONE.rstrip(".")}" {{ type master; file "{directory}/zone"; }};\n'
        )
        settings = {
            "launch": "bind",
            "bind-config": directory / "named.conf",
            "config-dir": directory,
            "socket-dir": directory,
            "local-address": LOOPBACK,
            "local-port": port,
            "allow-axfr-ips": "127.0.0.0/8",
            "security-poll-suffix": "",
            "guardian": "no",
            "daemon": "no",
        }
        command = ["pdns_server", *(f"--{name}={value}" for name, value in settings.items())]
        quiet = subprocess.DEVNULL
        server = subprocess.Popen(
            command, stdout=quiet, stderr=quiet, env={"PATH": f"{tools.folder()}:/usr/sbin:/usr/bin"}
        )
        try:
            eventually(
                lambda: names.query(HERE, LOOPBACK, ZONE, "SOA", port=port, timeout=1.0),
                lambda answer: isinstance(answer, Answer) and bool(answer.records),
                expected="PowerDNS serves the zone",
                timeouts=Timeouts(within=30.0, every=0.2),
            )
            yield port
        finally:
            server.kill()
            server.wait()
