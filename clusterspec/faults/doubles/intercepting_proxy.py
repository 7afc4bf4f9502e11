"""A DNS proxy that truncates zone transfers, as Cilium's did, by forwarding only the first response message.

    python intercepting_proxy.py LISTEN PORT SERVER LINGER

It accepts DNS over TCP at LISTEN:PORT and forwards each connection to SERVER:53. If a response has a second message, the
proxy forwards neither that nor any later one, and closes the connection after LINGER seconds. It needs only the
standard library, so it starts with any Python.
"""

from __future__ import annotations

import asyncio
import sys

_PORT = 53
_LENGTH = 2
_CHUNK = 1 << 16


async def _message(reader: asyncio.StreamReader) -> bytes:
    """Read one DNS message including its length prefix. Return empty bytes at the end of the stream."""
    try:
        length = await reader.readexactly(_LENGTH)
        return length + await reader.readexactly(int.from_bytes(length, "big"))
    except (asyncio.IncompleteReadError, ConnectionError):
        return b""


async def _pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(_CHUNK):
            writer.write(data)
            await writer.drain()
    except ConnectionError:
        pass


async def _intercepted(
    client: asyncio.StreamReader, answers: asyncio.StreamWriter, server: str, linger: float
) -> None:
    try:
        upstream, questions = await asyncio.open_connection(server, _PORT)
    except OSError:
        answers.close()
        return
    asking = asyncio.ensure_future(_pass_on(client, questions))
    try:
        first = await _message(upstream)
        answers.write(first)
        await answers.drain()
        if first and await _message(upstream):
            # The event is never set, so the connection stalls until the timeout.
            await asyncio.wait_for(asyncio.Event().wait(), linger)
    except (TimeoutError, ConnectionError):
        pass
    finally:
        asking.cancel()
        questions.close()
        answers.close()


async def _main(listen: str, port: int, server: str, linger: float) -> None:
    listener = await asyncio.start_server(
        lambda reader, writer: _intercepted(reader, writer, server, linger), listen, port
    )
    async with listener:
        await listener.serve_forever()


if __name__ == "__main__":
    asyncio.run(_main(sys.argv[1], int(sys.argv[2]), sys.argv[3], float(sys.argv[4])))
