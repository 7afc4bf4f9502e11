"""Whoever follows redirects sends no more requests than it said, and none that its guard refuses."""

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


def test_relative_redirects_are_resolved_and_followed():
    last, _ = follow({"/": "a/", "/a/": "b"})
    assert (last.answer.status, last.target, last.locations) == (200, "", (f"{HOME}/a/", f"{HOME}/a/b"))


def test_a_disallowed_redirect_target_is_returned_but_not_requested():
    last, asked = follow({"/": "https://other.example/"}, requests=1)
    assert (last.target, asked) == ("https://other.example/", [f"{HOME}/"])


def test_a_redirect_loop_stops_at_the_limit():
    assert follow({"/": "/"}) == (Malformed("more than 3 redirects"), [f"{HOME}/"] * 3)


@pytest.mark.parametrize("location", ["https://[/login", f"{HOME}:port/"])
def test_a_redirect_to_an_invalid_url_is_not_followed(location):
    assert follow({"/": location}) == (redirects.INVALID_REDIRECT, [f"{HOME}/"])
