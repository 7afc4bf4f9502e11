"""Install packages of conda-forge into FOLDER, for use at PREFIX.

    python -P _link_packages.py FOLDER PREFIX DOWNLOADS PLATFORM/FILE=SHA256…

It is a separate script for the same reasons as the lab's `download.py`, and uses the same mirror.
"""

import asyncio
import os
import sys
from pathlib import Path

import rattler


def _create_record(package: str) -> rattler.RepoDataRecord:
    mirror = os.environ.get("CONDA_CHANNEL_ALIAS")
    config = rattler.ChannelConfig(channel_alias=mirror) if mirror else None
    channel = rattler.Channel("conda-forge", config).base_url.rstrip("/")
    path, sha256 = package.split("=")
    platform, file = path.split("/")
    name, version, build = file.removesuffix(".conda").rsplit("-", 2)
    record = rattler.PackageRecord(
        name, version, rattler.BuildString(build), 0, platform, sha256=bytes.fromhex(sha256)
    )
    return rattler.RepoDataRecord(record, file, f"{channel}/{path}", channel)


async def _main(folder: str, prefix: str, downloads: str, *packages: str) -> None:
    records = [_create_record(package) for package in packages]
    await rattler.install(
        records, folder, Path(downloads), show_progress=False, alternative_target_prefix=prefix
    )


if __name__ == "__main__":
    status = 0
    try:
        asyncio.run(_main(*sys.argv[1:]))
    except Exception as failure:  # noqa: BLE001 - rattler raises several, with no base class of their own
        os.write(2, f"{failure}\n".encode())
        status = 1
    os._exit(status)  # rattler's threads can crash an interpreter that shuts down
