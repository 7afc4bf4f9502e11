import json
import socket
from collections.abc import Sequence
from dataclasses import dataclass, field

import pytest

from clusterspec.probes.nameservers import zonemaster
from clusterspec.probes.nameservers.zonemaster import Message, Report
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed

ENTRIES = [
    {"level": "INFO", "module": "Basic", "tag": "B01_CHILD_FOUND", "args": {"domain": "home.example"}},
    {
        "level": "ERROR",
        "module": "Delegation",
        "tag": "DEL_NS_SAME_IP",
        "args": {"ns_ip": "192.0.2.1", "nsname_list": "ns1.home.example;ns2.home.example"},
    },
    {"level": "WARNING", "module": "Address", "tag": "NO_RESPONSE_PTR_QUERY", "args": None},
    {"level": "NOTICE", "module": "Zone", "tag": "Z01", "args": {}},
]


@dataclass
class Printing:
    """A vantage point where every program prints a text."""

    text: str
    name: str = "the public internet"
    ran: list[Sequence[str]] = field(default_factory=list[Sequence[str]])

    def run(self, argv: Sequence[str], **_options: object) -> Completed:
        self.ran.append(argv)
        return Completed(tuple(argv), 0, self.text, "")

    def dial(self, host: str, port: int, *, timeout: float = 5.0) -> socket.socket:
        raise NotImplementedError


@pytest.mark.parametrize("text", [json.dumps(ENTRIES), json.dumps({"results": ENTRIES})])
def test_only_serious_zonemaster_messages_are_returned(text: str) -> None:
    found = zonemaster.check_delegation(Printing(text), "home.example")
    assert found == Report((Message("DEL_NS_SAME_IP", "ERROR"), Message("NO_RESPONSE_PTR_QUERY", "WARNING")))
    assert str(found).splitlines() == [
        "2 of 4 findings are serious",
        "ERROR Delegation:DEL_NS_SAME_IP (ns_ip=192.0.2.1, nsname_list=ns1.home.example;ns2.home.example)",
        "WARNING Address:NO_RESPONSE_PTR_QUERY",
    ]


def test_a_custom_root_server_is_passed_as_hints() -> None:
    place = Printing(json.dumps(ENTRIES))
    zonemaster.check_delegation(place, "home.example", root="192.0.2.53")
    zonemaster.check_delegation(place, "home.example")
    assert "a.root. 3600 IN A 192.0.2.53" in place.ran[0][2]
    assert '--hints "$file" home.example' in place.ran[0][2]
    assert "--hints" not in place.ran[1][2]


@pytest.mark.parametrize("text", ["", "sh: zonemaster-cli: not found", "[]"])
def test_zonemaster_output_without_a_result_raises_cannot_observe(text: str) -> None:
    with pytest.raises(CannotObserve, match="the delegation of home"):
        zonemaster.check_delegation(Printing(text), "home.example")
