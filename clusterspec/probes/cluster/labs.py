"""Prevents the use of a lab's kubeconfig outside the lab's network.

A lab runs in network namespaces and uses the same IP addresses and hostnames as the real platform, so a request from
outside those namespaces could reach the real cluster. A lab is recognized by its cluster CA, which is in every copy
of the kubeconfig, for any user, and in every file that the kubeconfig is merged into.
"""

from __future__ import annotations

import contextlib
import functools
import os
import re
from base64 import b64decode
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

lazy from cryptography import x509
lazy from cryptography.x509.oid import NameOID

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import ExecVantage, Limited, LocalVantage, NamespaceVantage
lazy from clusterspec.probes.vantage import Vantage

if TYPE_CHECKING:  # A dataclass would resolve a lazy import at once.
    from clusterspec.probes.cluster.kubeconfig import Kubeconfig

ORGANIZATION = "clusterspec lab"
"""The organization in the subject of a lab's CA. The organizational unit is the lab's name."""
_LAB_NAME_PATTERN = re.compile(r"[a-z][a-z0-9-]+")
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----([^-]+)")
_HOME = Path("/var/lib/clusterspec")
_NETNS = Path("/run/netns")
_OWN_NETWORK = Path("/proc/thread-self/ns/net")
_FIRST_PROCESS = Path("/proc/1")
_POD_AUTHORITY = Path("/var/run/secrets/kubernetes.io/serviceaccount/ca.crt")
_IN_CLUSTER = re.compile(r"https://kubernetes\.default(\.svc[\w.-]*)?(:443)?")


class OutsideTheLab(CannotObserve):
    """A request was blocked because it would have gone to a real network.

    `what` describes the requested data, `because` explains the refusal, and `change` advises the user what to do.
    """

    def __init__(self, what: str, vantage: str, because: str, change: str = "") -> None:
        super().__init__(what, vantage, because)
        self.change = change

    def __str__(self) -> str:
        return f"{self.because}\n  to do: {self.change}"


@dataclass(frozen=True, slots=True)
class Guard:
    """Restricts a lab's kubeconfig context to the lab network. Other clusters are not restricted."""

    access: Kubeconfig

    def admit(self, vantage: Vantage) -> None:
        """Raise OutsideTheLab if the context belongs to a lab and the vantage point is outside that lab."""
        lab = _identify_lab(self.access)
        if lab and not (_is_inside(vantage, lab) or _is_in_cluster_url(self.access.server)):
            because = (
                f'the context "{self.access.context}" of {self.access} leads to the lab {lab}, but this command is '
                "outside its network. From here, the lab's addresses could belong to a real cluster, "
                "so nothing was sent to them"
            )
            raise OutsideTheLab("the Kubernetes API", vantage.name, because, _describe_lab_access(lab))


def is_lab_context(access: Kubeconfig) -> bool:
    """Return whether a kubeconfig context belongs to a lab."""
    return bool(_identify_lab(access))


def is_local_lab(identity: str) -> bool:
    """Return whether the cluster with this identity is a lab on this host, whichever inventory describes it."""
    with contextlib.suppress(OSError):  # only root may read a lab's files
        return bool(identity) and any(file.read_text() == identity for file in _HOME.glob("*/identity"))
    return False


def _identify_lab(kubeconfig: Kubeconfig) -> str:
    """Return the lab's name, or "" for any other cluster. Malformed values are reported later, on use."""
    with contextlib.suppress(OSError, TypeError, ValueError):
        if ca_data := kubeconfig.cluster.get("certificate-authority-data"):
            return _find_issuing_lab(b64decode(ca_data)) or _find_lab_by_ca(b64decode(ca_data))
        # With insecure-skip-tls-verify, only the user's certificate is left.
        if data := kubeconfig.user.get("client-certificate-data"):
            return _find_issuing_lab(b64decode(data))
        if (file := kubeconfig.user.get("client-certificate")) and Path(file).is_file():
            return _find_issuing_lab(Path(file).read_bytes())
    return ""


@functools.lru_cache(maxsize=8)
def _find_issuing_lab(pem: bytes) -> str:
    """Return the lab that issued all of these certificates. A bundle with another CA may be for a real cluster."""
    labs = {_read_lab_name(b64decode(certificate)) for certificate in _CERTIFICATE.findall(pem)}
    return labs.pop() if len(labs) == 1 else ""


def _read_lab_name(der: bytes) -> str:
    # The parser warns of some certificates of real clusters, such as those with the serial number 0.
    if ORGANIZATION.encode() not in der:
        return ""
    issuer = x509.load_der_x509_certificate(der).issuer
    organization, unit = (
        " ".join(str(attribute.value) for attribute in issuer.get_attributes_for_oid(oid))
        for oid in (NameOID.ORGANIZATION_NAME, NameOID.ORGANIZATIONAL_UNIT_NAME)
    )
    return unit if organization == ORGANIZATION and _LAB_NAME_PATTERN.fullmatch(unit) else ""


def _find_lab_by_ca(ca_data: bytes) -> str:
    """Find an existing lab by its CA file. CAs created by earlier releases do not contain the lab's name."""
    files = _HOME.glob("*/pki/shared/ca.crt")
    return next((file.parents[2].name for file in files if file.read_bytes() == ca_data), "")


def _is_inside(vantage: Vantage, lab: str) -> bool:
    if isinstance(vantage, Limited):
        return _is_inside(vantage.place, lab)
    if isinstance(vantage, NamespaceVantage):
        return vantage.namespace.startswith(f"{lab}-")
    if isinstance(vantage, LocalVantage) or (
        isinstance(vantage, ExecVantage) and "ssh" in vantage.prefix[:1]
    ):
        return _is_in_lab_namespace(lab) or _is_on_lab_machine(lab) or _is_in_lab_pod(lab)
    return True  # for example a pod, which is reached through an API client that has passed this check


def _is_in_lab_namespace(lab: str) -> bool:
    return any(map(_is_own_network, _NETNS.glob(f"{lab}-*")))


def _is_own_network(namespace: Path) -> bool:
    try:
        return namespace.samefile(_OWN_NETWORK)
    except OSError:
        return False


def _is_on_lab_machine(lab: str) -> bool:
    """Return whether this is a lab machine, which has its own /run and the lab's name in PID 1's environment."""
    try:
        variables = (_FIRST_PROCESS / "environ").read_bytes().split(b"\0")
    except OSError:
        return False
    return f"CLUSTERSPEC_LAB={lab}".encode() in variables and _is_own_network(_FIRST_PROCESS / "ns/net")


def _is_in_lab_pod(lab: str) -> bool:
    try:
        return _find_issuing_lab(_POD_AUTHORITY.read_bytes()) == lab
    except OSError, ValueError:
        return False


def _is_in_cluster_url(server: str) -> bool:
    """Return whether a URL is the in-cluster address of the API server."""
    return bool(_IN_CLUSTER.fullmatch(server))


def _describe_lab_access(lab: str) -> str:
    alternative = "for another cluster, choose its kubeconfig and context"
    if not os.path.lexists(_NETNS / f"{lab}-workstation"):
        return f"the lab is not running here: `clusterspec lab up` starts one, with a new kubeconfig; {alternative}"
    script = _HOME / lab / "workstation"
    shell = f"CLUSTERSPEC_LAB_NAME={lab} clusterspec lab shell workstation"
    return (
        f"run the command inside the lab, as root: `{script if os.access(script, os.F_OK) else shell} "
        f"COMMAND`; {alternative}"
    )
