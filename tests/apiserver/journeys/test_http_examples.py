"""The manual's API scenario and every HTTP example of the step reference, against a real Gitea."""

import re

import pytest

from clusterspec.cli.results import step_reference
from tests.apiserver.journeys.test_own_scenarios import API_INVENTORY, MANUAL, verdicts
from tests.apiserver.library_suite import create_suite
from tests.products.nightly.test_nightly_issues import PASSWORD, as_ops, url

__all__ = ["url"]

(FEATURE,) = re.findall(r"```gherkin\n(@conformance\nFeature: Members.*?)```", MANUAL, re.DOTALL)
EXAMPLES = r'''
@id:examples
Scenario: The examples of the reference
Given the base URL is "{extra.git.url}"
Given the request header "Authorization" is "token {credentials.git-token}"
Given the request header "Accept-Language" is "de" for "alice"
When the client sends GET to "/api/v1/version"
Then the response time is at most 30 seconds
Then the response header "Content-Type" contains "json"
Then the response body does not contain "error"
When an anonymous user sends GET to "/explore" from the workstation following redirects
Then the response status is 200
Given afterwards, "alice" sends DELETE to "/api/v1/repos/alice/test-{unique}"
When "alice" sends POST to "/api/v1/user/repos" with the JSON:
"""
{"name": "test-{unique}"}
"""
Then the response field "id" is saved as "id"
Then the response text matching "test-(\w+)" is saved as "suffix"
When she sends GET to "/api/v1/repositories/{id}"
Then the response field "owner.login" is "alice"
Then the response field "name" is "test-{suffix}"
Then the response field "size" is at least 0 within 30 seconds
When she sends POST to "/api/v1/markdown/raw" with the text:
"""
# Notes
"""
Then the response body contains "Notes</h1>"
When she sends POST to "/api/v1/markdown" with the form:
| text | Notes {unique} |
Then the response body contains ">Notes {unique}</p>"
Given "alice" uses basic authentication
When she sends POST to "/api/v1/users/alice/tokens" with the JSON:
"""
{"name": "{unique}", "scopes": ["read:user"]}
"""
Then the response field "sha1" is saved as the secret "token" for "api.example.org"
Given "alice" also sends cookies
When she sends GET to "/api/v1/user"
Then the response status is 200
'''


@pytest.fixture
def suite(apiserver, url, tmp_path):
    token = as_ops("POST", f"{url}/api/v1/users/ops/tokens", name="all", scopes=["all"])["sha1"]
    inventory = API_INVENTORY.replace("https://git.example.org", url).replace("git.example.org", "127.0.0.1")
    files = {
        "inventory.toml": f'{inventory}[credentials.git-token]\nfile = "token"\nhosts = ["{url}"]\n',
        "features/git.feature": FEATURE + EXAMPLES,
    }
    files = {name: text.replace("alice", "ops") for name, text in files.items()}
    return create_suite(apiserver, tmp_path, files | {"ops.password": PASSWORD, "token": token})


def test_every_step_reference_example_is_tested():
    areas = step_reference.group_declarations()
    examples = [example for step in (*areas["HTTP"], *areas["Clean-up"]) for example in step.examples]
    assert [example for example in examples if example not in EXAMPLES] == []


def test_the_examples_pass_and_leave_no_repository(suite, url):
    result = suite.asks("run", "features/git.feature")
    assert verdicts(result) == {"git-private-repository": "pass", "examples": "pass"}, result["said"]
    assert as_ops("GET", f"{url}/api/v1/user/repos") == []
