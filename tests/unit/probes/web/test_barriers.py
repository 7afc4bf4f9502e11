"""Login pages, and the pages that most resemble them. The markup is simplified, not recorded."""

import pytest

from clusterspec.probes.web.barriers import detect_barrier
from clusterspec.probes.web.body_text import body_has_words
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.pages import Page

SITE = "https://app.example.org"
FIELDS = "<input name=user><input type=password>"
LOGIN = f"<form>{FIELDS}<button>Sign in</button></form>"
CONTENT = "<h1>Users</h1><p>alice, bob</p>"
SCRIPT = "<div id=root></div><script src=app.js></script>"
AUTHORIZE = "/id/authorize?client_id=app&response_type=code"


@pytest.mark.parametrize(
    ("redirects", "body", "kind"),
    [
        ((), f"<h1>Welcome</h1>{LOGIN}<footer>Version 1</footer>", "login"),
        ((), f"<title>Sign in to lab</title><p>Members only.</p><form>{FIELDS}</form>", "login"),
        ((), "<h1>Log in</h1><button>Sign in with SSO</button>", "login"),
        ((), LOGIN.replace("=password", "=password autocomplete=new-password"), "login"),
        (("/user/login",), f"<nav><a>Explore</a></nav><h4>Sign In</h4>{LOGIN}<a>Register now</a>", "login"),
        (("/login",), SCRIPT, "login"),
        (("/ui/vault/auth",), SCRIPT, "login"),
        (("/portal?rd=/admin",), SCRIPT, "login"),
        (("/door?next=/admin",), f"<p>Hei</p><form>{FIELDS}<button>Kirjaudu</button></form>", "login"),
        ((AUTHORIZE, "/flow/1"), SCRIPT, "login"),
        ((), f"<form>{FIELDS}</form>", "unclear"),
        ((), CONTENT + LOGIN, "unclear"),
        (("/admin/",), f"<form>{FIELDS}</form>", "unclear"),
        (("/admin/users",), f"{CONTENT}<form>{FIELDS}<button>OK</button></form>", "unclear"),
        ((), f"<button>Delete all</button>{LOGIN}", "unclear"),
        ((), f"<h1>Login attempts</h1><table><th>User</th></table>{LOGIN}", "unclear"),
        (("/docs/login/howto",), CONTENT + SCRIPT, "unclear"),
        (("/login",), "Down for maintenance", "unclear"),
        ((), '<meta http-equiv=refresh content="0; url=/login">', "unclear"),
        ((), "<script>window.location.href = '/login'</script>", "unclear"),
        ((), "<form><input type=password autocomplete=new-password></form>", "none"),
        ((), f"<form><h2>Add a user</h2>{FIELDS}</form>", "none"),
        ((), f"<h1>Login settings</h1><form>{FIELDS}<button>Save login</button></form>", "none"),
        (("/setup",), f"<form>{FIELDS}<input type=password></form>", "none"),
        ((), f"<nav>{LOGIN}</nav>{CONTENT}", "none"),
        ((), f"{CONTENT}<div hidden>{LOGIN}</div>", "none"),
        ((), f"<article>{CONTENT}</article>{LOGIN}", "none"),
        ((), f"<!-- {LOGIN} --><template>{LOGIN}</template><script>'{LOGIN}'</script>", "none"),
        ((), f"<a href=/login>Sign in</a>{CONTENT}", "none"),
        (("/ui/",), SCRIPT, "none"),
        ((f"{AUTHORIZE}&prompt=none", "/home"), CONTENT, "none"),
        ((AUTHORIZE, "/callback?code=1", "/home"), CONTENT, "none"),
        ((), "</form><![x]><input type>", "none"),
        ((), f"<![CDATA[ never closed >{LOGIN}", "login"),
    ],
)
def test_a_page_with_status_200_is_classified_by_its_login_markup_and_redirects(redirects, body, kind):
    locations = [SITE + path for path in redirects]
    assert detect_barrier(f"{SITE}/admin", locations, Response(200, {}, body.encode())).kind == kind


@pytest.mark.parametrize(
    ("status", "body", "kind"),
    [
        (401, "", "login"),
        (403, "<button>Sign in with OpenID Connect</button>", "login"),
        (403, '{"errors":["permission denied"]}', "login"),
        (403, "<h1>403 Forbidden</h1>", "denied"),
        (404, LOGIN, "none"),
        (503, LOGIN, "none"),
    ],
)
def test_an_error_response_is_classified_as_login_denial_or_no_barrier(status, body, kind):
    assert detect_barrier(SITE, (), Response(status, {}, body.encode())).kind == kind


def test_a_login_path_or_login_html_inside_json_is_not_a_login_page():
    assert not Page(f"{SITE}/login/history", Response(200, {}, CONTENT.encode())).asks
    assert not Page(SITE, Response(200, {"content-type": "application/json"}, LOGIN.encode())).asks


@pytest.mark.parametrize(
    ("text", "body", "matches"),
    [
        ("healthy", '{"status":"healthy"}', True),
        ("healthy", r'"db\nhealthy"', True),
        ("/user/oauth2/", '<a href="/git/user/oauth2/sso">', True),
        ("正常", "系统正常运行", True),
        ("not found", "not found", True),
        ("healthy", "unhealthy", False),
        ("healthy", "NOT healthy", False),
        ("healthy", '{"healthy": false}', False),
        ("ready", "not_ready", False),
        ("ok", "broken", False),
        ("errors: 1", "errors: 12", False),
        ("Welcome", "<!-- <h1>Welcome</h1> -->", False),
    ],
)
def test_body_text_is_matched_only_as_whole_words(text, body, matches):
    assert body_has_words(Response(200, {}, body.encode()), text) is matches
