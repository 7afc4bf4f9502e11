"""Stands for an application: at every path it has a page, takes an upload, and echoes on a WebSocket.

Arguments: its title, and optionally the folder of a certificate, with which it serves TLS itself.
"""

from __future__ import annotations

import base64
import hashlib
import html
import itertools
import ssl
import sys
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

PORT = 8080
BLOCK_BYTES = 2**16
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
CLOSE, PING, PONG = 0x8, 0x9, 0xA
LENGTH_BYTES = {126: 2, 127: 8}
"""For these lengths in the header of a frame, the true one follows in so many bytes (RFC 6455)."""


class Application(BaseHTTPRequestHandler):
    """Answers one connection."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        """Show the page, with the user whom a proxy has named."""
        if self.headers.get("Upgrade", "").lower() == "websocket":
            self.echo()
            return
        user = self.headers.get("X-Auth-Request-Email") or self.headers.get("X-Forwarded-Email") or "guest"
        self.show(f"Hello, {user}. This is {self.path}.")

    do_HEAD = do_GET  # noqa: N815 - as the base class calls it

    def do_POST(self) -> None:
        """Read an upload, and say how large it was."""
        self.show(f"Received {sum(self.blocks())} bytes.")

    do_PUT = do_POST  # noqa: N815 - as the base class calls it

    def blocks(self) -> Iterator[int]:
        """Read the body of the request; yield the size of each block."""
        if self.headers.get("Transfer-Encoding") == "chunked":
            while size := int(self.rfile.readline(), 16):
                yield len(self.rfile.read(size))
                self.rfile.readline()
            self.rfile.readline()
            return
        left = int(self.headers.get("Content-Length", 0))
        while left and (block := self.rfile.read(min(left, BLOCK_BYTES))):
            left -= len(block)
            yield len(block)

    def show(self, text: str) -> None:
        """Send a page."""
        title = sys.argv[1]
        page = f"<!doctype html><title>{title}</title><h1>{title}</h1><p>{html.escape(text)}</p>\n".encode()
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(page)

    def echo(self) -> None:
        """Accept a WebSocket, and send each frame back until it is closed."""
        key = self.headers.get("Sec-WebSocket-Key", "") + WEBSOCKET_GUID
        digest = hashlib.sha1(key.encode(), usedforsecurity=False).digest()
        self.send_response(HTTPStatus.SWITCHING_PROTOCOLS)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", base64.b64encode(digest).decode())
        self.end_headers()
        self.close_connection = True
        while header := self.rfile.read(2):
            flags, opcode, length = header[0] & 0xF0, header[0] & 0x0F, header[1] & 0x7F
            extended, mask = self.rfile.read(LENGTH_BYTES.get(length, 0)), self.rfile.read(4)
            masked = self.rfile.read(int.from_bytes(extended) or length)
            payload = bytes(byte ^ key for byte, key in zip(masked, itertools.cycle(mask)))
            self.wfile.write(
                bytes([flags | (PONG if opcode == PING else opcode), length]) + extended + payload
            )
            if opcode == CLOSE:
                return


def main() -> None:
    """Serve until the pod ends."""
    server = ThreadingHTTPServer(("", PORT), Application)
    for folder in sys.argv[2:]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{folder}/tls.crt", f"{folder}/tls.key")
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever(poll_interval=60)


if __name__ == "__main__":
    main()
