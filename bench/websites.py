"""Checks of 1,000 websites from the public internet, compared with prometheus-blackbox-exporter.

For each name both resolve it at the public resolver, connect through the VPS, verify the certificate chain and expect
HTTP 200. Ingresses in a running lab publish the names.
"""

import argparse
import json
import os
import resource
import subprocess
import tempfile
import time
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import dns
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http, ingresses
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import load
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.target import Target

NAMES, PER_INGRESS, WORKERS = 1_000, 100, 16
_PORT = 9115
_OK = 200


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Check all hosts alternately with the suite's probes and with the exporter."""
    if args.inventory is None:
        raise OSError("--inventory is missing")
    target = provider_for(load(args.inventory), ProviderOptions()).attach()
    internet, inventory = target.vantages["internet"], target.inventory
    roots, resolver = inventory.public_roots, str(inventory.node.resolvers[0])

    def check_with_probes(host: str) -> bool:
        answer = dns.query(internet, resolver, host, "A")
        resolved = isinstance(answer, Answer) and bool(answer.data("A"))
        return resolved and _is_ok(http.get(internet, f"https://{host}/", verify=roots))

    def check_with_exporter(host: str) -> bool:
        url = f"http://127.0.0.1:{_PORT}/probe?module=website&target=https://{host}/"
        page = http.get(internet, url, timeout=30.0)
        return isinstance(page, Response) and b"probe_success 1" in page.body

    hosts = [f"h{number:04}.{inventory.cluster.domain}" for number in range(NAMES)]
    with _publish_hosts(target, hosts), _run_exporter(target) as pid:
        for _ in range(args.runs):
            wall, cpu = _time_checks(check_with_probes, hosts, _own_cpu)
            exporter_wall, exporter_cpu = _time_checks(
                check_with_exporter, hosts, lambda: _read_cpu_seconds(pid)
            )
            yield {
                f"{NAMES:,} websites, s": wall,
                "the same, CPU seconds": cpu,
                "blackbox exporter, s": exporter_wall,
                "the same, CPU seconds of the exporter": exporter_cpu,
                "time as a multiple of the exporter's (aim: at most 1)": wall / exporter_wall,
                "CPU time as a multiple of the exporter's": cpu / exporter_cpu,
            }


def _time_checks(
    check: Callable[[str], bool], hosts: Sequence[str], cpu: Callable[[], float]
) -> tuple[float, float]:
    before, start_time = cpu(), time.perf_counter()
    with ThreadPoolExecutor(WORKERS) as pool:
        failed = [host for host, passed in zip(hosts, pool.map(check, hosts), strict=True) if not passed]
    if failed:
        raise OSError(f"{len(failed)} of {len(hosts)} websites failed, the first one: {failed[0]}")
    return time.perf_counter() - start_time, cpu() - before


def _own_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_SELF)
    return usage.ru_utime + usage.ru_stime


def _read_cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def _is_ok(page: object) -> bool:
    return isinstance(page, Response) and page.status == _OK


def _wait_for_url(url: str, target: Target, within: float) -> None:
    internet, roots = target.vantages["internet"], target.inventory.public_roots
    eventually(
        lambda: http.get(internet, url, verify=roots, timeout=5.0),
        _is_ok,
        expected=f"{url} returns HTTP 200",
        timeouts=Timeouts(within=within, every=0.5),
    )


@contextmanager
def _publish_hosts(target: Target, hosts: Sequence[str]) -> Generator[None]:
    """Publish the names by Ingresses with the existing wildcard certificate."""
    api = Api(target.kubeconfig, target.vantages["workstation"])
    namespace = target.inventory.services["test-app"].namespace
    site = next(ingress for ingress in ingresses.list_ingresses(api) if ingress.namespace == namespace)
    path = f"/apis/networking.k8s.io/v1/namespaces/{namespace}/ingresses"
    backend = (api.get("the test site", f"{path}/{site.name}") or {})["spec"]["rules"][0]["http"]
    parts = {f"bench-{start}": hosts[start : start + PER_INGRESS] for start in range(0, NAMES, PER_INGRESS)}
    try:
        for name, part in parts.items():
            spec = {
                "tls": [{"hosts": part, "secretName": "wildcard-tls"}],
                "rules": [{"host": host, "http": backend} for host in part],
            }
            kind = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": name}}
            api.request("POST", path, what=name, body={**kind, "spec": spec}, kind="application/json")
        for host in (hosts[0], hosts[-1]):
            _wait_for_url(f"https://{host}/", target, 240.0)
        yield
    finally:
        for name in parts:
            api.request("DELETE", f"{path}/{name}", what=name)


@contextmanager
def _run_exporter(target: Target) -> Generator[int]:
    """Run the exporter at the vantage point internet, with its resolver; yields the process id."""
    inventory = target.inventory
    settings = {"preferred_ip_protocol": "ip4", "valid_status_codes": [_OK], "fail_if_not_ssl": True}
    if inventory.public_roots:
        settings["tls_config"] = {"ca_file": str(inventory.public_roots)}
    module = {"prober": "http", "timeout": "20s", "http": settings}
    with tempfile.TemporaryDirectory() as folder:
        # JSON is valid YAML.
        Path(folder, "config.yml").write_text(json.dumps({"modules": {"website": module}}))
        Path(folder, "resolv.conf").write_text(f"nameserver {inventory.node.resolvers[0]}\n")
        script = (
            f"mount --bind {folder}/resolv.conf /etc/resolv.conf && exec prometheus-blackbox-exporter"
            f" --config.file={folder}/config.yml --web.listen-address=127.0.0.1:{_PORT} --log.level=error"
        )
        network = f"--net=/run/netns/{inventory.vantages['internet'].namespace}"
        exporter = subprocess.Popen(["nsenter", network, "unshare", "--mount", "sh", "-c", script])
        try:
            _wait_for_url(f"http://127.0.0.1:{_PORT}/-/healthy", target, 30.0)
            yield exporter.pid
        finally:
            exporter.kill()
            exporter.wait()
