"""One URL in front of several API servers. As with Teleport, the credential selects the cluster."""

import ssl
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from tests.apiserver.server import ADMIN, direct_session


@contextmanager
def serve_gateway(certificate, select_server):
    """Yield the URL. select_server: returns the server for a bearer token, or None if that cluster is down."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            server = select_server(self.headers.get("Authorization", "").removeprefix("Bearer "))
            if server is None:
                self.send_error(502)
                return
            headers = {name: self.headers[name] for name in ("Accept", "Content-Type")}
            with direct_session() as session:
                response = session.request(
                    self.command,
                    server.url + self.path,
                    data=self.rfile.read(int(self.headers.get("Content-Length", 0))),
                    headers={**headers, "Authorization": f"Bearer {server.tokens[ADMIN]}"},
                    verify=server.authority,
                    timeout=60,
                )
            self.send_response(response.status_code)
            self.send_header("Content-Type", response.headers.get("Content-Type", ""))
            self.send_header("Content-Length", str(len(response.content)))
            self.end_headers()
            self.wfile.write(response.content)

        def do_POST(self):
            self.do_GET()

        def log_message(self, *_):
            pass

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, certificate.with_suffix(".key"))
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as gateway:
        gateway.socket = tls.wrap_socket(gateway.socket, server_side=True)
        gateway.socket.listen(64)
        Thread(target=gateway.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"https://127.0.0.1:{gateway.server_port}"
        finally:
            gateway.shutdown()
