"""The guard of a lab's kubeconfig tells real network namespaces apart. It opens no connection."""

import json
import sys
from pathlib import Path

from clusterspec.core import paths
from clusterspec.probes.vantage import LocalVantage, Vantage
from clusterspec.target import certificates
from tests.unit.probes.servers import Network

ADMIT = """
import pathlib, sys
from clusterspec.probes.cluster import kubeconfig, labs
from clusterspec.probes.vantage import LocalVantage
labs.Guard(kubeconfig.read([pathlib.Path(sys.argv[1])])).admit(LocalVantage("here"))
"""


def test_only_a_process_in_a_namespace_of_the_lab_is_admitted(network: Network, tmp_path: Path) -> None:
    certificates.create_ca(tmp_path / "ca", "kubernetes")
    certificates.add_lab_to_subject(tmp_path / "ca", network.client.namespace.removesuffix("-a"))
    cluster = {"server": "https://127.0.0.1:1", "certificate-authority": "ca.crt"}
    document = {
        "current-context": "it",
        "contexts": [{"name": "it", "context": {"cluster": "it"}}],
        "clusters": [{"name": "it", "cluster": cluster}],
    }
    (tmp_path / "config").write_text(json.dumps(document))

    def error(place: Vantage, *prefix: str) -> str:
        command = ("env", f"PYTHONPATH={paths.ROOT}", sys.executable, "-c", ADMIT, str(tmp_path / "config"))
        return place.run((*prefix, *command), timeout=120.0).stderr

    assert error(network.client) == ""
    assert error(network.client, "unshare", "--mount", "--propagation=private") == ""  # as `workstation` does
    assert "OutsideTheLab" in error(LocalVantage("this machine"))
    assert "OutsideTheLab" in error(network.client, "unshare", "--net")
