"""An application for the shared steps: real servers for HTTPS and DNS on loopback, and its objects in the cluster."""

import json
import socket
import ssl
import threading
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import dns.message
import dns.rcode
import dns.rrset
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from clusterspec.probes.waiting import Timeouts, eventually

DEPLOYMENTS = "/apis/apps/v1/namespaces/{}/deployments"
CERTIFICATES = "/apis/wiki.example.org/v1/namespaces/wiki/certificates"
FORM = "<form><input type=password></form>"
LOGIN_FORM = "<h1>Welcome</h1><form><input name=user><input type=password><button>Sign in</button></form>"
OPEN_ADMIN = (
    "<h1>Administration</h1><button>Delete all</button><form><h2>Add a user</h2><input name=name>"
    "<input type=password autocomplete=new-password><button>Create</button></form>"
)
AUTHORIZE = "/id/authorize?client_id=recipes&response_type=code"


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        status, headers, body = self.server.pages.get(self.path, (404, {}, "Welcome to nothing"))
        content = body if isinstance(body, bytes) else body.encode()
        self.send_response(status)
        for name, value in {"Content-Length": len(content), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    def handle_error(self, *_):
        """A client that does not trust it ends the handshake."""


def _signed(name, key, issuer, signer, days, *extensions):
    now = datetime.now(UTC)
    subject, by = (x509.Name.from_rfc4514_string(f"CN={each}") for each in (name, issuer))
    made = x509.CertificateBuilder(by, subject, key.public_key(), x509.random_serial_number())
    made = made.not_valid_before(now - timedelta(1)).not_valid_after(now + timedelta(days))
    identifiers = (
        x509.SubjectKeyIdentifier.from_public_key(key.public_key()),
        x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()),
    )
    for each in (*extensions, *identifiers):
        made = made.add_extension(each, critical=isinstance(each, x509.BasicConstraints))
    return made.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


@dataclass
class Wiki:
    """port: HTTPS; plain: HTTP, which as 127.0.0.1 is another host; names: DNS."""

    folder: object
    pages: dict
    port: int = 0
    plain: int = 0
    names: int = 0

    def __post_init__(self):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._key = ec.generate_private_key(ec.SECP256R1())
        signs = x509.KeyUsage(*[False] * 5, *[True] * 2, *[False] * 2)
        authority = x509.BasicConstraints(ca=True, path_length=None)
        self.authority = _signed("ours", self._key, "ours", self._key, 900, authority, signs)
        self.renew(60)

    def renew(self, days):
        key, file = ec.generate_private_key(ec.SECP256R1()), self.folder / "server.pem"
        names = x509.SubjectAlternativeName([x509.DNSName("localhost")])
        private = key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        file.write_bytes(_signed("localhost", key, "ours", self._key, days, names) + private)
        self.context.load_cert_chain(file)


def _answer_names(listening):
    with suppress(OSError):
        while (received := listening.recvfrom(512))[0]:
            query = dns.message.from_wire(received[0])
            reply, question = dns.message.make_response(query), query.question[0]
            if str(question.name) == "blocked.test." and question.rdtype == dns.rdatatype.AAAA:
                reply.answer.append(dns.rrset.from_text(question.name, 60, "IN", "AAAA", "::"))
            elif str(question.name) != "wiki.test.":
                reply.set_rcode(dns.rcode.NXDOMAIN)
            elif question.rdtype == dns.rdatatype.A:
                reply.answer.append(
                    dns.rrset.from_text(question.name, 60, "IN", "A", "127.0.0.7", "127.0.0.8")
                )
            listening.sendto(reply.to_wire(), received[1])


@contextmanager
def served(folder):
    wiki = Wiki(folder, {})
    with ExitStack() as stack:
        secure, plain = (stack.enter_context(Server(("127.0.0.1", 0), Handler)) for _ in range(2))
        secure.socket = wiki.context.wrap_socket(
            secure.socket, server_side=True, do_handshake_on_connect=False
        )
        for each in (secure, plain):
            each.pages = wiki.pages
            threading.Thread(target=each.serve_forever, daemon=True).start()
            stack.callback(each.shutdown)
        names = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        names.bind(("127.0.0.1", 0))
        threading.Thread(target=_answer_names, args=(names,), daemon=True).start()
        stack.callback(names.sendto, b"", names.getsockname())
        wiki.port, wiki.plain, wiki.names = secure.server_port, plain.server_port, names.getsockname()[1]
        other = f"http://127.0.0.1:{wiki.plain}"
        wiki.pages |= {
            "/": (302, {"Location": "/home"}, ""),
            "/home": (200, {}, "<h1>Welcome</h1> Q&amp;A"),
            "/latin": (200, {"Content-Type": "text/html; charset=iso-8859-1"}, "Grüße".encode("latin-1")),
            "/search?q=restore": (200, {}, json.dumps(["Restoring etcd"])),
            "/admin": (302, {"Location": f"{other}/authorize?client_id=wiki&response_type=code"}, ""),
            "/basic": (401, {}, ""),
            "/form": (302, {"Location": f"{other}/enter"}, ""),
            "/enter": (200, {}, FORM),
            "/away": (302, {"Location": f"{other}/home"}, ""),
            "/broken": (503, {}, f"Welcome {FORM}"),
            "/open-admin": (200, {}, OPEN_ADMIN),
            "/healthz": (302, {"Location": "/login"}, ""),
            "/login": (200, {}, LOGIN_FORM),
            "/in-place": (200, {}, LOGIN_FORM),
            "/recipes/": (302, {"Location": AUTHORIZE}, ""),
            AUTHORIZE: (200, {}, f"<h1>Welcome</h1>{FORM}"),
            "/forbidden": (403, {}, "Forbidden"),
            "/status": (200, {}, '{"status": "unhealthy"}'),
            "/loop": (302, {"Location": "/loop"}, ""),
        }
        yield wiki


def deploy(server, name, *, replicas, ready, namespace="wiki", surge=0):
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "it", "image": "it:1"}]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    server.request("POST", DEPLOYMENTS.format(namespace), {"metadata": {"name": name}, "spec": spec})
    set_ready(server, name, replicas, ready, namespace=namespace, surge=surge)


def set_ready(server, name, replicas, ready, *, namespace="wiki", surge=0):
    counts = {
        "replicas": replicas + surge,
        "updatedReplicas": replicas,
        "readyReplicas": ready,
        "availableReplicas": ready,
    }
    server.set_status(f"{DEPLOYMENTS.format(namespace)}/{name}", {"observedGeneration": 1, **counts})


def _define(server, kind, group):
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": plural},
        "versions": [version],
    }
    definition = {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
    server.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)

    def is_served():
        with suppress(AssertionError):
            return "items" in server.request("GET", f"/apis/{group}/v1/{plural}")

    eventually(is_served, bool, expected=f"{plural} are served", timeouts=Timeouts(within=120, every=0.2))


def install(server):
    """The wiki's objects, and some that are not well."""
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    server.request("POST", "/api/v1/nodes", {"metadata": {"name": "one"}, "status": ready})
    server.request("POST", "/api/v1/namespaces", {"metadata": {"name": "wiki"}})
    for name, replicas, ready in (("wiki", 2, 2), ("half", 2, 1), ("idle", 0, 0)):
        deploy(server, name, replicas=replicas, ready=ready)
    deploy(server, "stuck", replicas=1, ready=1, surge=1)
    for namespace, replicas in (("running", 1), ("stopped", 0)):
        server.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        deploy(server, "database", replicas=1, ready=1, namespace=namespace)
        deploy(server, "web", replicas=replicas, ready=replicas, namespace=namespace)
    for kind, group in (("Certificate", "wiki"), ("Page", "wiki"), ("Page", "other")):
        _define(server, kind, f"{group}.example.org")
    for name, status, generation in (("wiki-tls", "True", 1), ("stale", "True", 0), ("failed", "False", 1)):
        condition = {"type": "Ready", "status": status, "reason": "Why", "observedGeneration": generation}
        made = {"metadata": {"name": name}, "status": {"conditions": [condition]}}
        server.request(
            "POST", CERTIFICATES, {"apiVersion": "wiki.example.org/v1", "kind": "Certificate", **made}
        )
