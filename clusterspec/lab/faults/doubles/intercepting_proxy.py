"""A DNS proxy that truncates zone transfers, as Cilium's did, by forwarding only the first response message.

    python intercepting_proxy.py LISTEN PORT SERVER LINGER

It accepts DNS over TCP at LISTEN:PORT and forwards each connection to SERVER:53. If a response has more messages, the
proxy drops them and closes the connection after LINGER seconds. It needs only the
standard library, so it starts with any Python.
"""

import asyncio
import sys

_DNS_PORT = 53
_LENGTH_PREFIX_BYTES = 2
_CHUNK_BYTES = 1 << 16


async def _read_message(reader: asyncio.StreamReader) -> bytes:
    """Read one DNS message including its length prefix. Return empty bytes at the end of the stream."""
    try:
        length = await reader.readexactly(_LENGTH_PREFIX_BYTES)
        return length + await reader.readexactly(int.from_bytes(length, "big"))
    except asyncio.IncompleteReadError, ConnectionError:
        return b""


async def _forward_stream(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(_CHUNK_BYTES):
            writer.write(data)
            await writer.drain()
    except ConnectionError:
        pass


async def _handle_connection(
    client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter, server: str, linger: float
) -> None:
    try:
        upstream_reader, upstream_writer = await asyncio.open_connection(server, _DNS_PORT)
    except OSError:
        client_writer.close()
        return
    forward_task = asyncio.ensure_future(_forward_stream(client_reader, upstream_writer))
    try:
        first_message = await _read_message(upstream_reader)
        client_writer.write(first_message)
        await client_writer.drain()
        if first_message and await _read_message(upstream_reader):
            # The event is never set, so the connection stalls until the timeout.
            await asyncio.wait_for(asyncio.Event().wait(), linger)
    except TimeoutError, ConnectionError:
        pass
    finally:
        forward_task.cancel()
        upstream_writer.close()
        client_writer.close()


async def _main(listen: str, port: int, server: str, linger: float) -> None:
    listener = await asyncio.start_server(
        lambda reader, writer: _handle_connection(reader, writer, server, linger), listen, port
    )
    async with listener:
        await listener.serve_forever()


if __name__ == "__main__":
    asyncio.run(_main(sys.argv[1], int(sys.argv[2]), sys.argv[3], float(sys.argv[4])))
