"""Whoever follows redirects sends no more requests than it said, and none that its guard refuses."""

from __future__ import annotations

import pytest

from clusterspec.probes.outcomes import Malformed
from clusterspec.probes.web import redirects
from clusterspec.probes.web.http import Response

HOME = "https://wiki.example"


def follow(locations, requests=3):
    asked = []

    def ask(url):
        asked.append(url)
        location = locations.get(url.removeprefix(HOME))
        return Response(200) if location is None else Response(302, {"location": location})

    return redirects.follow(
        f"{HOME}/", ask, lambda hop: hop.target.startswith(HOME), requests=requests
    ), asked


def test_relative_locations_lead_to_the_page():
    last, _ = follow({"/": "a/", "/a/": "b"})
    assert (last.answer.status, last.target, last.locations) == (200, "", (f"{HOME}/a/", f"{HOME}/a/b"))


def test_a_refused_target_is_named_and_not_asked():
    last, asked = follow({"/": "https://other.example/"}, requests=1)
    assert (last.target, asked) == ("https://other.example/", [f"{HOME}/"])


def test_a_loop_ends_at_the_limit():
    assert follow({"/": "/"}) == (Malformed("more than 3 redirects"), [f"{HOME}/"] * 3)


@pytest.mark.parametrize("location", ["https://[/login", f"{HOME}:port/"])
def test_what_is_no_url_is_not_asked(location):
    assert follow({"/": location}) == (redirects.INVALID_REDIRECT, [f"{HOME}/"])
