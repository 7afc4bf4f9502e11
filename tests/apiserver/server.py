"""A real etcd and API server on loopback, from conda-forge; they need neither root nor Go.

There is no kubelet and no scheduler, so a test writes the status of its pods and nodes itself.
"""

import json
import secrets
import subprocess
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import requests
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.ports import free_port

ADMIN = "admin"
USERS = (ADMIN, "alice", "bob")
"""All but the first have no rights until a test binds a role to them."""
SOON = Timeouts(within=300.0, every=0.2)
_AUDIT = {
    "apiVersion": "audit.k8s.io/v1",
    "kind": "Policy",
    "omitStages": ["ResponseStarted", "ResponseComplete"],
    "rules": [{"level": "None", "users": ["system:apiserver"]}, {"level": "Metadata"}],
}


def direct_session():
    """One that uses no proxy."""
    session = requests.Session()
    session.trust_env = False
    return session


@dataclass
class ApiServer:
    folder: Path
    port: int
    tokens: dict = field(default_factory=lambda: {user: secrets.token_hex(16) for user in USERS}, repr=False)
    host: str = "127.0.0.1"
    etcd: str = ""
    """The URL of its etcd."""

    @property
    def url(self):
        return f"https://{self.host}:{self.port}"

    @property
    def authority(self):
        """The file with the certificate that clients trust."""
        return self.folder / "certificates/apiserver.crt"

    @property
    def kubeconfig(self):
        """The administrator's."""
        return self.folder / f"{ADMIN}.kubeconfig"

    def kubeconfig_of(self, user):
        """Write the kubeconfig of one of USERS; return its path."""
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [
                {
                    "name": "loopback",
                    "cluster": {"server": self.url, "certificate-authority": str(self.authority)},
                }
            ],
            "users": [{"name": user, "user": {"token": self.tokens[user]}}],
            "contexts": [{"name": "loopback", "context": {"cluster": "loopback", "user": user}}],
            "current-context": "loopback",
        }
        file = self.folder / f"{user}.kubeconfig"
        file.write_text(json.dumps(config))
        return file

    def request(self, method, path, body=None, *, content_type="application/json"):
        """Send a request as the administrator; return the answer's JSON. Fails for a status of 400 or more."""
        with self._session() as session:
            answer = session.request(
                method,
                self.url + path,
                data=None if body is None else json.dumps(body),
                headers={"Authorization": f"Bearer {self.tokens[ADMIN]}", "Content-Type": content_type},
                verify=self.authority,
                timeout=60,
            )
        assert answer.ok, answer.text
        return answer.json()

    def _session(self):
        return direct_session()

    def set_status(self, path, status):
        """Merge into the status of the object at an API path, as its controller or kubelet would."""
        return self.request(
            "PATCH", f"{path}/status", {"status": status}, content_type="application/merge-patch+json"
        )

    def kubectl(self, *arguments, given=""):
        """Run kubectl as the administrator; return what it prints. It takes ten times as long as `request`."""
        done = subprocess.run(
            [conda.programs("kubernetes") / "kubectl", f"--kubeconfig={self.kubeconfig}", *arguments],
            input=given,
            capture_output=True,
            text=True,
            check=False,
            env={"HOME": str(self.folder)},
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    @contextmanager
    def audited(self):
        """Yield a list, which then gets the events of the audit log for all requests but the server's own."""
        log, events = self.folder / "audit.log", []
        earlier = log.read_bytes().rfind(b"\n") + 1
        yield events
        *lines, _unfinished = log.read_bytes()[earlier:].split(b"\n")
        events += map(json.loads, lines)


@contextmanager
def _running(log, *argv):
    with log.open("wb") as output:
        # It ends with the tests, also if they are killed.
        command = ["setpriv", "--pdeathsig", "KILL", *map(str, argv)]
        environment = {"PATH": "/usr/bin:/bin", "GOGC": "400", "GOMAXPROCS": "1"}
        process = subprocess.Popen(command, env=environment, stdout=output, stderr=output)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def _is_ready(server, process):
    assert process.poll() is None, (server.folder / "apiserver.log").read_text()[-2000:]
    try:
        return bool(server.request("GET", "/api/v1/namespaces/default") and _is_healthy(server))
    except OSError, AssertionError:
        return False


def _is_healthy(server):
    with direct_session() as session:
        return session.get(f"{server.url}/readyz", verify=server.authority, timeout=60).ok


@contextmanager
def started(folder, *, controllers=(), flags=(), version=None, host="127.0.0.1", port=None):
    """Provide a new, empty cluster; its start takes about three seconds of processor time.

    controllers: those of kube-controller-manager that run, such as "deployment-controller"; flags: of the API server.
    """
    programs = conda.programs("kubernetes", version)
    etcd, peer, port = free_port(), free_port(), port or free_port()
    server = ApiServer(folder, port, host=host, etcd=f"http://127.0.0.1:{etcd}")
    (folder / "tokens.csv").write_text(
        "".join(
            f"{token},{user},{user}{',system:masters' * (user == ADMIN)}\n"
            for user, token in server.tokens.items()
        )
    )
    (folder / "audit.json").write_text(json.dumps(_AUDIT))
    (folder / "accounts.key").write_bytes(
        ec.generate_private_key(ec.SECP256R1()).private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.TraditionalOpenSSL,
            serialization.NoEncryption(),
        )
    )
    server.kubeconfig_of(ADMIN)
    with ExitStack() as stack:
        stack.enter_context(
            _running(
                folder / "etcd.log",
                conda.programs("etcd-for-tests") / "etcd",
                f"--data-dir={folder}/etcd",
                f"--listen-client-urls={server.etcd}",
                f"--advertise-client-urls={server.etcd}",
                f"--listen-peer-urls=http://127.0.0.1:{peer}",
                "--unsafe-no-fsync",
            )
        )
        process = stack.enter_context(
            _running(
                folder / "apiserver.log",
                programs / "kube-apiserver",
                f"--etcd-servers={server.etcd}",
                f"--bind-address={host}",
                f"--advertise-address={host}",
                "--endpoint-reconciler-type=none",  # it refuses an address of loopback
                f"--secure-port={port}",
                f"--cert-dir={folder}/certificates",
                f"--token-auth-file={folder}/tokens.csv",
                "--authorization-mode=RBAC",
                "--disable-admission-plugins=ServiceAccount",  # no controller creates the default accounts
                "--service-cluster-ip-range=10.96.0.0/16",
                "--service-account-issuer=https://kubernetes.default.svc",
                f"--service-account-key-file={folder}/accounts.key",
                f"--service-account-signing-key-file={folder}/accounts.key",
                f"--audit-policy-file={folder}/audit.json",
                f"--audit-log-path={folder}/audit.log",
                *flags,
            )
        )
        eventually(
            lambda: _is_ready(server, process), bool, expected="the API server is ready", timeouts=SOON
        )
        if controllers:
            stack.enter_context(
                _running(
                    folder / "controllers.log",
                    programs / "kube-controller-manager",
                    f"--kubeconfig={server.kubeconfig}",
                    "--secure-port=0",
                    f"--controllers={','.join(controllers)}",
                    "--leader-elect=false",
                )
            )
        yield server
