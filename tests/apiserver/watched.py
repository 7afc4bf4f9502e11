"""``python -m tests.apiserver.watched FILE PORT ARGUMENTS…`` runs clusterspec.

It can reach only this port of loopback. FILE gets each other address that it tried, each name that it looked up, and
each program that it started.
"""

import json
import sys
from pathlib import Path

from clusterspec.cli import main

file, port, *arguments = sys.argv[1:]
seen = {"addresses": set(), "programs": set()}


def watch(event, details):
    if event == "subprocess.Popen":
        seen["programs"].add(Path(details[0]).name)
    elif event in {
        "socket.connect",
        "socket.sendto",
        "socket.sendmsg",
        "socket.getaddrinfo",
        "socket.gethostbyname",
    }:
        address = details[:2] if event.startswith("socket.get") else details[1]
        seen["addresses"].add(place := ":".join(map(str, address[:2])))
        if place != f"127.0.0.1:{port}":
            raise PermissionError(f"{place} is not the API server")


sys.addaudithook(watch)
status = main(arguments)
Path(file).write_text(json.dumps({name: sorted(found) for name, found in seen.items()}))
sys.exit(status)
