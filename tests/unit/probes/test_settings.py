"""Settings are kept without secrets and noise, and each difference has its old and its new value."""

import json
import re
import uuid
from types import SimpleNamespace
from urllib.parse import unquote

import pytest

from clusterspec.check.drift import baseline
from clusterspec.core.jsonobjects import require_shape
from clusterspec.probes.oidc.relying_party import Access
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.settings import holdings, platform, providers
from clusterspec.probes.settings.recorded import exclude_scenario_objects, find_drift, flatten_json
from clusterspec.probes.vantage import Completed
from clusterspec.reports.record import store
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.resources.run import RunIdentity, host_label
from clusterspec.target.secret import Secret
from tests.described.readers import description
from tests.recorded import answers
from tests.unit.probes.listings import api_of, item, named


def test_flattened_settings_omit_secrets_and_ids():
    found = flatten_json(
        {
            "client_secret": "canary",
            "a": {"bindCredential": ["canary"]},
            "url": "ldap://u:canary@host",
            "hooks": [{"token": "canary"}],
            "of": str(uuid.uuid4()),
            "allow_password": True,
            "token_ttl": 60,
            "none": [],
            "id": 1,
        },
        {"id"},
    )
    assert "canary" not in str(found)
    assert (found["of"], found["allow_password"], found["token_ttl"]) == ("(an id)", "true", "60")
    assert {"none", "id"}.isdisjoint(found)
    assert flatten_json({"a": ["y", "x"]}) == flatten_json({"a": ["x", "y"]})


@pytest.mark.parametrize(
    "url",
    [
        "/files/media/public/wiki.png?token={}",
        "https://s3.example/media/wiki.png?X-Amz-Date={0}&X-Amz-Signature={0}&X-Amz-Expires=900",
    ],
)
def test_the_signature_in_an_icon_url_is_not_stored_and_is_not_drift(url):
    def reading(signature, name="wiki"):
        icon = url.format(signature).replace("wiki", name)
        return {"authentik application wiki": flatten_json({"meta_icon_url": icon, "themed": {"dark": icon}})}

    assert "canary" not in str(reading("canary"))
    assert find_drift(reading("first"), reading("second")) == []
    assert [finding.reason for finding in find_drift(reading("a"), reading("a", "blog"))] == [
        "SettingChanged"
    ]
    accepted_with_it = {"a": {"meta_icon_url": url.format("first")}}
    assert find_drift(accepted_with_it, {"a": flatten_json({"meta_icon_url": url.format("second")})}) == []


def test_objects_created_by_scenarios_are_excluded():
    name = RunIdentity(store.new_run_id(), "gw1").new_name()
    found = exclude_scenario_objects(
        {f"User {name}": {}, f"DNS record a-{host_label(name)}.example A": {}, "Role clusterspec-read": {}}
    )
    assert list(found) == ["Role clusterspec-read"]


def test_drift_is_reported_with_the_old_and_the_new_value():
    old = {"Realm a": {"open": "false", "same": "1"}, "Policy p": {"text": "one\ntwo"}, "Role gone": {}}
    new = {
        "Realm a": {"open": "true", "same": "1"},
        "Policy p": {"text": "one\nthree"},
        "Role new": {"x": "1"},
    }
    assert list(map(str, find_drift(old, new))) == [
        "Policy p: SettingChanged: text: two → three",
        "Realm a: SettingChanged: open: false → true",
        "Role gone: SettingRemoved: it was removed",
        "Role new: SettingAdded: it was added (x: (none) → 1)",
    ]
    assert find_drift(old, old) == []


def test_a_role_changed_only_through_git_is_not_drift():
    def role(verb, *managers):
        writers = {"managedFields": [{"manager": each} for each in managers]}
        return platform.read_rbac(
            api_of(item("Role", "r", "shop", writers, rules=[{"verbs": [verb], "resources": ["pods"]}]))
        )

    accepted = role("get", "kustomize-controller")
    assert find_drift(accepted, role("list", "kustomize-controller")) == find_drift(accepted, {}) == []
    (found,) = find_drift(accepted, role("delete", "kustomize-controller", "kubectl-edit"))
    assert found.message == "rules: get pods; → delete pods;"


def test_zone_settings_omit_the_serial_and_automatically_managed_records():
    def zone(serial, *more):
        printed = {
            "list-zone": "\n".join(("$ORIGIN .", f"z.example\t60\tIN\tSOA\ta. b. {serial} 1 2 3 4", *more)),
            "get-meta": "Metadata for 'z.example'\nALLOW-AXFR-FROM = 192.0.2.0/24",
            "show-zone": "This is a Native zone",
        }
        inside = SimpleNamespace(
            name="pod", run=lambda argv, timeout: Completed(argv, 0, printed[argv[1]], "", timeout)
        )
        return platform.read_zone_settings(inside, "z.example")

    address, owner = (
        "w.z.example\t60\tIN\tA\t192.0.2.1",
        'a-w.z.example\t60\tIN\tTXT\t"heritage=external-dns"',
    )
    assert zone(1) == zone(2, address, owner, '_acme-challenge.z.example\t60\tIN\tTXT\t"x"')
    assert named(find_drift(zone(1), zone(2, address))) == ["DNS record w.z.example A: SettingAdded"]
    assert zone(1)["DNS zone z.example"] == {"ALLOW-AXFR-FROM": "192.0.2.0/24", "kind": "Native"}


@pytest.mark.parametrize(
    ("kind", "added", "changes"),
    [
        ("oidc-group-membership-mapper", {"multivalued": "true"}, []),
        ("oidc-group-membership-mapper", {"full.path": "true"}, ["config.full.path: (none) → true"]),
        ("oidc-usermodel-attribute-mapper", {"multivalued": "true"}, ["config.multivalued: (none) → true"]),
    ],
)
def test_only_the_mapper_default_that_keycloak_adds_at_first_login_is_ignored(kind, added, changes):
    def realm(**more):
        mapper = {"name": "groups", "protocolMapper": kind, "config": {"claim.name": "groups", **more}}
        export = {"clients": [{"clientId": "gitea", "protocolMappers": [mapper]}]}
        return providers.read_keycloak(lambda method, _path: export if method == "POST" else [], "home")

    assert [(each.object, each.message) for each in find_drift(realm(), realm(**added))] == [
        ("Keycloak client gitea", f"protocolMappers.groups.{each}") for each in changes
    ]


def test_authentik_settings_use_names_instead_of_ids_so_a_rebuild_is_not_drift():
    authentik = description("authentik")

    def built(flow_name="implicit"):
        flow, other, group, application = (str(uuid.uuid4()) for _ in range(4))
        lists = {
            "/flows/instances/": [{"pk": flow, "slug": "implicit"}, {"pk": other, "slug": "explicit"}],
            "/core/groups/": [{"pk": group, "name": "admins"}],
            "/core/users/": [{"pk": 1, "username": "ann", "groups": [group], "uuid": application}],
            "/core/applications/?superuser_full_list=true": [{"pk": application, "slug": "gitea"}],
            "/providers/oauth2/": [
                {
                    "pk": 7,
                    "name": "gitea",
                    "client_secret": "canary",
                    "authorization_flow": flow if flow_name == "implicit" else other,
                }
            ],
            "/policies/bindings/": [
                {"pk": str(uuid.uuid4()), "target": application, "group": group, "enabled": True}
            ],
        }

        def listed(path):
            url = f"/api/v3{path}"
            whole = authentik.example(f"GET {url.partition('?')[0]}", "200", {"results": lists.get(path, [])})
            assert list(authentik.of_answer("GET", url, 200, json.dumps(whole))) == []
            return whole["results"]

        return providers.read_authentik_settings(listed)

    assert built() == built()
    assert "canary" not in str(built())
    assert built()["authentik user ann"]["groups"] == "group admins"
    assert "authentik binding application gitea: group admins" in built()
    assert [each.message for each in find_drift(built(), built("explicit"))] == [
        "authorization_flow: flow implicit → flow explicit"
    ]


def _read_authentik_build(build, *, backchannel="scim", client_id="wiki", expires="2030-01-01T00:00:00Z"):
    """Read objects with the fields of authentik 2026.11. Every value that the server chooses depends on `build`."""
    numbers = {"wiki": build, "proxy": 10 - build, "scim": 20 + build}
    created = f"2027-01-0{build}T03:04:05.678901Z"
    proxy = {"pk": numbers["proxy"], "name": "proxy", "client_id": f"random{build}"}
    lists = {
        "/policies/all/": [{"pk": str(uuid.uuid4()), "name": "deny", "created": created}],
        "/core/users/": [{"username": "ann", "password_device": build, "attributes": {"expires": expires}}],
        "/core/applications/?superuser_full_list=true": [
            {
                "slug": "wiki",
                "backchannel_providers": [numbers["scim"]],
                "backchannel_providers_obj": [{"pk": numbers["scim"], "name": backchannel}],
            }
        ],
        "/providers/oauth2/": [{"pk": numbers["wiki"], "name": "wiki", "client_id": client_id}, proxy],
        "/providers/proxy/": [{**proxy, "external_host": "https://a.example"}],
    }
    return providers.read_authentik_settings(lambda path: lists.get(path, []))


def test_values_that_authentik_generates_are_not_drift_after_a_rebuild():
    assert find_drift(_read_authentik_build(1), _read_authentik_build(2)) == []


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"backchannel": "ldap"}, "backchannel_providers: scim → ldap"),
        ({"client_id": "other"}, "client_id: wiki → other"),
        (
            {"expires": "2040-01-01T00:00:00Z"},
            "attributes.expires: 2030-01-01T00:00:00Z → 2040-01-01T00:00:00Z",
        ),
    ],
)
def test_values_that_an_administrator_sets_are_drift_after_a_rebuild(change, message):
    (finding,) = find_drift(_read_authentik_build(1), _read_authentik_build(2, **change))
    assert finding.message == message


@pytest.mark.parametrize("accepted", [{}, {"added_on": "2026-12-01T00:00:00Z"}])
def test_a_timestamp_that_a_new_release_adds_is_not_drift_from_an_older_baseline(accepted):
    present = flatten_json({"added_on": "2027-01-02 03:04:05+01:00"})
    assert find_drift({"Policy p": accepted}, {"Policy p": present}) == []
    assert find_drift({"Policy p": present}, {"Policy p": {}}) == []
    assert named(find_drift({"Policy p": present}, {"Policy p": {"added_on": "never"}})) == [
        "Policy p: SettingChanged"
    ]


@pytest.mark.parametrize(
    ("name", "kept", "ends"),
    [
        (
            "harbor",
            ("Harbor setting configurations", "oidc_admin_group", "harbor-admins"),
            [
                "Harbor robot robot$ci: its secret until 2027-01-15 08:00 UTC",
                "Harbor robot robot$library+push: its secret until 2027-01-16 08:00 UTC",
            ],
        ),
        (
            "grafana",
            ("Grafana setting auth.anonymous", "enabled", "false"),
            ["Grafana account ci: its token deploy until 2027-01-15 08:00 UTC"],
        ),
    ],
)
def test_harbor_and_grafana_settings_and_credential_expiries_are_read(name, kept, ends):
    known = answers(name)

    def call(_method, path, shape, **_):
        asked = re.split("[?&](?:per)?page=", unquote(path))[0]
        return 200, require_shape(known[f"administrator: {asked}"].json, shape)

    administration = SimpleNamespace(access=Access("admin", Secret("a", "made-up")), call=call)
    found = APPLICATIONS[name].settings(administration)
    assert found[kept[0]][kept[1]] == kept[2]
    assert "canary" not in str(found)
    assert list(map(str, APPLICATIONS[name].ends(administration))) == ends


@pytest.mark.parametrize(
    ("answer", "shape", "said"),
    [
        (None, [dict], "the response is missing, where list is expected"),
        ([{"id": 1}, {"id": "canary"}], [{"id": int}], "the response[1]['id'] is str, where int is expected"),
        ({"a": {}, "b": []}, {str: dict}, "the response['b'] is list, where dict is expected"),
        ({}, {str: dict}, "the response is empty"),
        (
            {"b": 1},
            {"a": str | None, "b": str | None},
            "the response['b'] is int, where str | None is expected",
        ),
    ],
)
def test_a_response_of_the_wrong_shape_is_reported_by_path_without_its_value(answer, shape, said):
    with pytest.raises(ValueError, match=f"^{re.escape(said)}$"):
        require_shape(answer, shape)


@pytest.mark.parametrize("answer", [None, [], [None], {}], ids=json.dumps)
def test_a_keycloak_response_of_the_wrong_shape_raises(answer):
    for read in (providers.read_keycloak, providers.list_keycloak_expiries):
        with pytest.raises(ValueError, match="is expected"):
            list(read(lambda _method, _path: answer, "home"))


def test_the_baseline_file_round_trips_and_invalid_files_are_rejected(tmp_path):
    file = baseline.locate_baseline(tmp_path / "home.toml")
    assert baseline.read(file) == {}
    baseline.write(file, {"Vault": {"Vault policy ä": {"a": "1"}}})
    file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    assert baseline.read(file) == {"Vault": {"Vault policy ä": {"a": "1"}}}
    for text, why in (
        ('{"schema": 2}', "upgrade clusterspec"),
        ("[1", "holds no accepted settings"),
        ('{"settings": 1}', "holds no"),
        ('{\n"settings": {},\n}', "trailing comma at line 3"),
        ('{\n<<<<<<< HEAD\n"settings": {}}', "at line 2"),
        ('{"settings": {"Vault": {"Vault role ci": {"ttl": 60}}}}', "Vault / Vault role ci / ttl: .* string"),
    ):
        file.write_text(text)
        with pytest.raises(UserError, match=why):
            baseline.read(file)


def holding(*objects, volume="one", cluster="first"):
    claim = item("PersistentVolumeClaim", "data", spec={"volumeName": volume})
    return holdings.read_tracked_objects(
        api_of(item("Namespace", "kube-system", "", {"uid": cluster}), claim, *objects)
    )


@pytest.mark.parametrize(
    ("accepted", "present", "lost"),
    [
        (holding(item("CronJob", "backup")), holding(), ["CronJob shop/backup: Deleted"]),
        (holding(item("Ingress", "web")), holding(cluster="rebuilt"), ["Ingress shop/web: Deleted"]),
        (
            holding(item("Ingress", "solver", metadata={"ownerReferences": [{"kind": "Challenge"}]})),
            holding(),
            [],
        ),
        (holding(), holding(item("Deployment", "new")), []),
        (holding(), holding(volume="two"), ["PersistentVolumeClaim shop/data: VolumeReplaced"]),
        (holding(), holding(volume="two", cluster="rebuilt"), []),
        (holding(volume=""), holding(), []),
    ],
)
def test_a_deleted_object_or_a_replaced_volume_is_reported_as_a_loss(accepted, present, lost):
    assert [f"{one.object}: {one.reason}" for one in holdings.find_losses(accepted, present)] == lost


def routing(*paths, name="web", notes=()):
    rules = [{"host": "shop.example.org", "http": {"paths": [{"path": one} for one in paths]}}]
    return item("Ingress", name, metadata={"annotations": dict(notes)}, spec={"rules": rules})


def balanced(*addresses):
    status = {"loadBalancer": {"ingress": [{"ip": one} for one in addresses]}}
    return item("Service", "dns", spec={"ports": [{"port": 53}]}, status=status)


def tolerating(*tolerations):
    return item("DaemonSet", "agent", spec={"template": {"spec": {"tolerations": [*tolerations]}}})


def mounting(**volume):
    pod = {"volumes": [{"name": "data", **volume}], "containers": [{"volumeMounts": [{"name": "data"}]}]}
    return item("Deployment", "web", spec={"template": {"spec": pod}})


@pytest.mark.parametrize(
    ("accepted", "present", "lost"),
    [
        (routing("/", "/api/"), holding(routing("/", "/api/v")), ["RouteLost"]),
        (routing("/", "/api/"), holding(routing("/", "/new"), routing("/api", name="api")), []),
        (routing("/", "/.well-known/acme-challenge/a"), holding(routing("/")), []),
        (routing("/", notes={"example.org/auth-type": "basic"}), holding(routing("/")), ["GuardLost"]),
        (balanced("192.0.2.1"), holding(balanced("192.0.2.2")), ["AddressChanged"]),
        (balanced("192.0.2.1"), holding(balanced()), ["AddressChanged"]),
        (tolerating({"key": "control-plane"}), holding(tolerating()), ["TolerationLost"]),
        (tolerating({"key": "control-plane"}), holding(tolerating({"operator": "Exists"})), []),
        (balanced("192.0.2.1"), holding(balanced("192.0.2.2"), cluster="rebuilt"), []),
        (
            mounting(persistentVolumeClaim={"claimName": "data"}),
            holding(mounting(emptyDir={})),
            ["ClaimLeft"],
        ),
    ],
)
def test_a_lost_route_or_pvc_of_a_remaining_object_is_reported(accepted, present, lost):
    assert [one.reason for one in holdings.find_losses(holding(accepted), present)] == lost


def test_deletion_is_detected_for_an_ingress_whose_baseline_has_only_hosts():
    accepted = {"Ingress shop/web": {"hosts": "shop.example.org"}}
    assert holdings.find_losses(accepted, holding(routing("/"))) == []
    assert [one.reason for one in holdings.find_losses(accepted, holding())] == ["Deleted"]
