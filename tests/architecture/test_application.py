"""An application with login takes files of its own, and no entry in a list.

A copy of the project gets a made application, "Wiki": Gitea's files under another name.
"""

import json
import subprocess
import sys
from pathlib import Path

from tests.architecture.code import ROOT, copy_files, tracked

LAB = "clusterspec/lab"
NEW = (
    *(f"clusterspec/probes/products/gitea/{name}.py" for name in ("__init__", "api", "audit", "pages")),
    *(
        f"provisioning/k8s/{name}.yaml"
        for name in ("applications/gitea", "gitea/gitea", "gitea-secrets/secrets")
    ),
    f"{LAB}/images/gitea.toml",
)
LONGER = {
    f"{LAB}/artifacts/pins.toml": """
[[wheel]]
name = "wiki"
package = "wiki"
version = "1"
programs = ["wiki"]
check = { command = ["wiki", "version"], prints = "1" }
""",
    "inventories/lab.toml": """
[relying_parties.wiki]
client_id = "wiki"
login_start = "https://wiki.test-cluster.agentydragon.com/user/oauth2/identity"
redirect_uri = "https://wiki.test-cluster.agentydragon.com/user/oauth2/identity/callback"
scopes = ["openid"]
username_claim = "email"

[services.wiki]
namespace = "wiki"
host = "wiki.test-cluster.agentydragon.com"
""",
}
FOUND = """
import json
from pathlib import Path
from tempfile import mkdtemp

from clusterspec.journeys.features.rows import expand
from clusterspec.target.inventory import load
from clusterspec.target.graph import plan_batches
from clusterspec.lab.artifacts import pins
from clusterspec.lab.images import definitions
from clusterspec.lab.units.discovery import discover
from tests.unit.cli.discovery import paper

lab = load(Path("inventories/lab.toml"))
objects = paper.built(lab, Path(mkdtemp(dir=".")))
secrets = "/api/v1/secrets"
print(json.dumps({
    "scenarios": ["Wiki"] in [list(row) for row in expand(["each:relying-party"], [["<party>"]], lambda: lab)],
    "unit": "wiki" in {unit.name for batch in plan_batches(discover()) for unit in batch},
    "program": "wiki" in {wheel.name for wheel in pins.load().wheels},
    "image": "wiki" in {image.name for image in definitions.load()},
    "Ingress": ("/apis/networking.k8s.io/v1/ingresses", "wiki", "wiki") in objects,
    "password": (secrets, "wiki", "wiki-admin-password") in objects,
    "client secret": "wiki" in objects[secrets, "identity", "identity-clients"]["data"],
    "variables": "${" not in json.dumps([*objects.values()]),
}))
"""


def test_a_new_sso_application_is_discovered_from_its_files(tmp_path: Path) -> None:
    unread = (".json", ".md", ".png", ".xz")
    copy_files((path for path in tracked() if path.suffix not in unread), tmp_path)
    for name in NEW:
        made = tmp_path / name.replace("gitea", "wiki")
        made.parent.mkdir(exist_ok=True)
        text = (ROOT / name).read_text(encoding="utf-8")
        made.write_text(text.replace("gitea", "wiki").replace("Gitea", "Wiki"), encoding="utf-8")
    for name, more in LONGER.items():
        with (tmp_path / name).open("a", encoding="utf-8") as file:
            file.write(more)
    done = subprocess.run(
        [sys.executable, "-c", FOUND], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    assert [what for what, found in json.loads(done.stdout).items() if not found] == []
