"""Download packages of conda-forge and unpack them: ``python -P download.py FOLDER FILE=SHA256…``.

This is a separate script, so that the build can kill it and rattler's threads stay out of processes that fork.
$CONDA_CHANNEL_ALIAS names a mirror, as it does for conda.
"""

import asyncio
import os
import sys
from pathlib import Path

from rattler import Channel, ChannelConfig, Client
from rattler.package_streaming import download_and_extract


async def _unpack(folder: Path, file: str, sha256: str) -> None:
    mirror = os.environ.get("CONDA_CHANNEL_ALIAS")
    channel = Channel("conda-forge", ChannelConfig(channel_alias=mirror) if mirror else None)
    url = f"{channel.base_url.rstrip('/')}/linux-64/{file}"
    try:
        actual_digest, _ = await download_and_extract(Client.default_client(), url, folder / file)
    except Exception as error:  # rattler raises several, with no base class of their own
        raise OSError(f"{file} cannot be downloaded: {error}") from error
    if bytes(actual_digest).hex() != sha256:
        raise OSError(f"{file} has sha256 {bytes(actual_digest).hex()}, but {sha256} is pinned")


async def _main(folder: str, *packages: str) -> None:
    await asyncio.gather(*(_unpack(Path(folder), *package.split("=")) for package in packages))


if __name__ == "__main__":
    status = 0
    try:
        asyncio.run(_main(*sys.argv[1:]))
    except OSError as failure:
        os.write(2, f"{failure}\n".encode())
        status = 1
    os._exit(status)  # rattler's threads can crash an interpreter that shuts down
