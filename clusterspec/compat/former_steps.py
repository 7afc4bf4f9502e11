"""Backward compatibility: earlier implementations of pytest-bdd step functions.

Users' code may call a built-in step function with an old parameter list. If the current function cannot use those
arguments, the ``[signatures]`` section of ``former.toml`` routes the call to a function here.
"""

# ruff: noqa: S101 - steps assert

import importlib
import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from operator import not_
from types import SimpleNamespace
from typing import Any
from urllib.parse import urlsplit

from clusterspec.compat import automation
from clusterspec.compat.table import current
from clusterspec.inventory import Acme, Planned
from clusterspec.probes import planned
from clusterspec.probes.browser.login import SignedOut
from clusterspec.probes.cluster import backups
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import traffic
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.signin import REASON_REDIRECT_URI, Denied
from clusterspec.probes.oidc.tokens import RefusedExchange
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts
from clusterspec.probes.web.http import Response
from clusterspec.repository.repository import Repository
from clusterspec.steps.vocabulary.persistent_auth import read_sealing_pair
from clusterspec.steps.vocabulary.rebuilt_data import GiteaData, Pushed
from clusterspec.steps.vocabulary.record import Recorder, require_any
from clusterspec.steps.vocabulary.relying_parties import GetSsoApplication, SignIn
from clusterspec.steps.wiring import CredentialFile, GetNodeVantage, Wait

_REPOSITORY = "the repository"
_CENTURY_DAYS = 36500


def _import_steps(name: str) -> Any:
    """Import one step module on demand. Importing binds its scenarios, so unused modules must stay unloaded."""
    return importlib.import_module(current(f"steps.{name}"))


def build_timeouts(seconds: float) -> Mapping[str, Timeouts]:
    """Return a timeouts table with one limit for all names. Steps used to take the limit as a number."""
    return defaultdict(lambda: Timeouts(within=seconds))


def compute_remaining_time(self: Any, minutes: int, hold: float = 0.0) -> Timeouts:
    """Return the remainder of a time limit that began at power-on. Formerly `ColdStart.within`."""
    return self.left(Timeouts(within=60 * minutes), hold)


def push_as_new_user(
    relying_party: GetSsoApplication, people: Any, sign_in: SignIn, new_repository: object, record: Recorder
) -> Pushed:
    """Push a commit as a user that `people` creates."""
    users = SimpleNamespace(new_user=people.make)
    return _import_steps("bootstrap.backup").user_has_pushed(
        relying_party, users, sign_in, new_repository, record
    )


def restore_gitea(gitea_data: GiteaData) -> None:
    """Restore Gitea, but not the identity provider."""
    gitea_data.restore()


def assert_no_account(gitea_data: GiteaData, pushed: Pushed, record: Recorder) -> None:
    """Assert that Gitea does not know the user who pushed."""
    assert not record("the new Gitea has the user's account", gitea_data.has_account(pushed.username))


def sign_in_to_gitea(
    relying_party: GetSsoApplication, sign_in: SignIn, person: Any, pushed: Pushed, record: Recorder
) -> object:
    """Sign in as `person`, and return the session."""
    attempt = sign_in(relying_party("Gitea"), person)
    assert record("the login to Gitea", attempt.returns()) == SignedIn(pushed.username)
    return attempt.visitor


def assert_upgrades_have_commits(flux: object, record: Recorder) -> None:
    """Check Helm upgrades of any age."""
    _import_steps("gitops.flux").upgrades_have_commits(flux, record, _CENTURY_DAYS)


def assert_invalid_grant(late: object) -> None:
    """Assert that `late`, the token endpoint's response to an expired code, is an invalid_grant error."""
    assert isinstance(late, RefusedExchange), "the token endpoint did not reject the expired code"
    assert late.error == "invalid_grant", f"the error is {late.error}; expected invalid_grant"


def assert_redirect_uris_rejected(answers: Mapping[str, object]) -> None:
    """Assert that every login was denied because of its redirect URI."""
    for alteration, response in answers.items():
        assert isinstance(response, Denied), f"{alteration}: {response}"
        assert response.why == REASON_REDIRECT_URI, f"{alteration}: {response}"


def assert_signed_out(signed_out: object) -> None:
    """Assert that the session has ended."""
    assert signed_out == SignedOut(known=False, good=False, asked=True), str(signed_out)


def wait_for_acme_connections(eventually: Wait, senders: dict[str, Vantage], acme: Acme) -> None:
    """Wait until every pod in `senders` can connect to the ACME server."""
    server = urlsplit(acme.chosen.directory)
    eventually(
        lambda: tuple(traffic.find_egress_failures(senders, server.hostname or "", server.port or 443)),
        not_,
        expected=f"every pod connects to {server.netloc}",
        timeouts="service_answers",
    )


def wait_for_websites(eventually: Wait, monitor: object, record: Recorder, seconds: int) -> None:
    """Wait up to `seconds` until all websites respond.

    The current step uses the name of the failed component only to select a timeout. All timeouts are equal here, so
    "pod" is an arbitrary choice.
    """
    steps = _import_steps("networking.vps_proxy_resilience")
    steps.websites_are_up_again(eventually, monitor, record, build_timeouts(seconds), "pod")


def list_hypervisor_volumes(workstation: Vantage, inventory: Planned, record: Recorder) -> object:
    """Return the hypervisor's volumes, as listed by the inventory's ``rebuild.residue.volumes`` command."""
    assert inventory.rebuild, "the inventory has no [rebuild] table"
    volumes = planned.read_command_output(
        workstation, inventory.rebuild.residue["volumes"], inventory.rebuild.root
    )
    return require_any("volume on the hypervisor", record("the volumes on the hypervisor", volumes))


def assert_no_orphaned_disk(api: Api, record: Recorder, disks: Sequence[str]) -> None:
    """Assert that every disk belongs to a PersistentVolume."""
    names = record("the PersistentVolumes", planned.volume_names(api))
    for disk in disks:
        assert any(name in disk for name in names), f"disk {disk} has no PersistentVolume"


def list_key_blocks(checkout: Repository, record: Recorder) -> object:
    """Map each Terraform block that creates a tailnet auth key to whether it runs in every plan."""
    blocks = record("whether each runs in every plan", automation.tailnet_keys(checkout), _REPOSITORY)
    return require_any("block that creates a key for the tailnet", blocks)


def assert_keys_on_demand(keys: Mapping[str, bool]) -> None:
    """Assert that no Terraform block creates a new auth key in every plan."""
    for block, in_every_plan in keys.items():
        assert not in_every_plan, f"{block} creates a key in every plan"


def assert_lint_rules_enabled(checkout: Repository, record: Recorder, datatable: list[list[str]]) -> None:
    """Assert that .tflint.hcl disables none of the rules."""
    disabled = record("the disabled rules", automation.disabled_lint_rules(checkout), _REPOSITORY)
    assert disabled is not None, "the repository has no .tflint.hcl"
    for (rule,) in datatable:
        assert rule not in disabled, f"the TFLint rule {rule} is disabled"


def assert_no_generator(synced: Sequence[Any]) -> None:
    """Assert that no ExternalSecret uses a generator."""
    for secret in synced:
        assert not secret.generators, f"ExternalSecret {secret.namespace}/{secret.name} uses a generator"


def assert_service_responds(
    internet: Vantage, inventory: Planned, acme: Acme, record: Recorder, service: str
) -> None:
    """Assert that a product responds at its public hostname."""
    name = re.sub(r"[^a-z]+", "-", service.lower())
    declared = inventory.services.get(name)
    host = (declared.host if declared else None) or f"{name}.{inventory.cluster.domain}"
    response = record(
        f"https://{host}", planned.probe_product(internet, host, service, acme.chosen.roots), internet
    )
    assert isinstance(response, planned.Answered), f"{host}: {response}"
    assert response.itself, f"{host}: {response}"


def assert_span_accepted(reply: object, record: Recorder) -> None:
    """Assert that the trace collector responded to a submitted span with HTTP 200."""
    record("the collector's answer", reply, "a pod on the first worker")
    assert isinstance(reply, Response), str(reply)
    assert reply.status == HTTPStatus.OK, str(reply)


def assert_recent_snapshot(
    api: Api, at_node: GetNodeVantage, record: Recorder, job: tuple[str, str], hours: int
) -> None:
    """Assert that the backup job's host directory, if it has one, contains a recent snapshot."""
    folder = record(f"the folder of {job}", backups.find_snapshot_dir(api, *job))
    snapshots = record(
        "the snapshots", folder and backups.list_snapshots_on_node(at_node(folder.node), folder.path)
    )
    oldest = datetime.now(UTC) - timedelta(hours=hours)
    assert snapshots is None or any(snapshot.size and snapshot.taken >= oldest for snapshot in snapshots), (
        f"{job} has no snapshot from the last {hours} hours"
    )


def assert_secrets_complete(api: Api, record: Recorder) -> None:
    """Assert that the Secret of every ExternalSecret exists and has no empty value."""
    for name, secret in _import_steps("secrets.external_secrets").targets_exist(api, record).items():
        assert secret.digests, f"Secret {name} has no keys"
        assert all(secret.digests.values()), f"Secret {name} has an empty value"


def assert_sealing_pair_unchanged(credential: CredentialFile, pair_before: object, record: Recorder) -> None:
    """Assert that the Sealed Secrets key pair still equals `pair_before`."""
    assert record("the sealing key pair", read_sealing_pair(credential)) == pair_before, (
        "the sealing key pair changed"
    )
