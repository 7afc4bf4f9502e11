"""A verification notifies of what is not green or is mended, and keeps an issue open for each new finding."""

from types import SimpleNamespace

from clusterspec.cli.workflows.notifications import send_result
from clusterspec.target.inventory import Issues
from clusterspec.target.inventory.nightly import Nightly
from clusterspec.target.secret import Secret
from tests.apiserver.site import ended
from tests.unit.nightly.services import TOKEN, services
from tests.unit.nightly.test_issues import Forge
from tests.unit.verify.story import NEW, shop, verified


def test_a_new_finding_is_announced_and_its_issue_is_closed_when_it_is_fixed(tmp_path):
    broken = shop(ended(), image="example.org/app:2")
    stories = [
        (shop(), shop(revision=NEW)),
        (shop(), shop(ended(), revision=NEW)),
        (broken, shop(revision=NEW)),
    ]
    with services() as watchers:
        tracker = Issues(watchers.url, "ops/cluster", "token")
        secrets = {"token": TOKEN, "addresses": f"json://127.0.0.1:{watchers.port}/hook"}
        inventory = SimpleNamespace(
            nightly=Nightly(notifications="addresses", issues=tracker), cluster=SimpleNamespace(name="home")
        )
        forge, states = Forge(tracker, Secret("token", TOKEN), None), []
        for before, after in stories:
            found, _ = verified(before, {0: after}, tmp_path)
            assert [
                *send_result(inventory, found, "the text", lambda name: Secret(name, secrets[name]))
            ] == []
            states.append(forge.states())
    title = "home: Deployment shop/web: CrashLoopBackOff"
    assert states == [[], [(title, "open")], [(title, "closed")]]
    assert [hook["type"] for hook in watchers.hooks] == ["failure", "success"]
    assert watchers.hooks[0]["title"].startswith("home, at bbbbbbbbbb: 1 new problem: Deployment shop/web")
