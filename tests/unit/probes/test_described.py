"""The requests to products that the lab cannot run, and their recorded answers, are as their makers describe them."""

import json
import re
import shutil
import tomllib
from functools import cache
from importlib import metadata
from pathlib import Path
from unittest import mock

import pytest

from clusterspec.probes.observability import grafana, logs
from clusterspec.probes.products.harbor import audit
from clusterspec.runner.evidence import limits
from clusterspec.target.identity import authentik
from tests.architecture.code import ROOT
from tests.described import PRODUCTS, facts, traffic
from tests.described import __main__ as command
from tests.described.readers import GoClient, description


@cache
def sources():
    files = (file for folder in (ROOT / "clusterspec").iterdir() for file in (folder, *folder.rglob("*.py")))
    return {file.resolve(): file.read_text(encoding="utf-8") for file in files if file.suffix == ".py"}


@pytest.mark.parametrize("product", PRODUCTS)
def test_probes_and_recordings_match_the_api_description(product):
    wrong, table = command.used(product, description(product))
    assert wrong == []
    if "reader" in facts.document(product):
        assert table == facts.file_of(product).read_text(encoding="utf-8").partition(command.MARK)[2]


@pytest.mark.parametrize("product", PRODUCTS)
def test_every_module_that_calls_a_product_is_checked_against_its_api_description(product):
    talk = traffic.conversation(product)
    own = ROOT / "clusterspec/probes/products" / product
    found = {file for file, text in sources().items() if file.parent == own or re.search(talk.MARK, text)}
    # It only recognizes the URL of a login page, and sends no request.
    found.discard(ROOT / "clusterspec/probes/web/barriers.py")
    assert found
    assert found - {Path(module.__file__).resolve() for module in talk.MODULES} == set()


@pytest.mark.parametrize("product", PRODUCTS)
def test_report_limits_name_the_product_version_tested_only_with_sample_responses(product):
    known = facts.document(product)
    recorded = tomllib.loads((ROOT / f"tests/recorded/{product}.toml").read_text(encoding="utf-8"))
    (said,) = (
        each
        for each in limits.describe_provider_limits("existing")
        if "tested only with sample responses" in each
    )
    assert f"{recorded['product']} {known['version']}," in said
    assert "package" not in known or metadata.version(known["package"]) == known["version"]


def test_the_loki_health_request_through_grafana_matches_the_loki_api():
    assert list(description("loki").of_request("GET", grafana._PROXY_HEALTH_PATHS["loki"], {}, None)) == []


@pytest.mark.parametrize(
    ("product", "module", "old", "new", "said"),
    [
        ("authentik", authentik, "/set_password/", "/password/", "/password/: no such operation"),
        ("authentik", authentik, '"PATCH"', '"POST"', "POST /api/v3/core/users/1/: no such operation"),
        ("authentik", authentik, "user__username=", "username=", "query.username is not described"),
        ("authentik", authentik, '"path": "users"', '"folder": "users"', "body.folder is not described"),
        ("authentik", authentik, '"username": person.username,', "", "body lacks username"),
        ("harbor", audit, '"/registries"', '"/mirrors"', "GET /api/v2.0/mirrors: no such operation"),
        ("harbor", audit, '"/api/v2.0", 100', '"/api/v2.0", 500', "is 500, not integer max=100"),
        ("harbor", audit, 'get("disable")', 'get("disabled")', "reads the field disabled"),
        ("grafana", grafana, 'type="dash-db"', 'kind="dash-db"', "query.kind is not described"),
        ("grafana", grafana, '"from": "now-10m"', '"from": 600', "body.from is 600, not string"),
        # In a branch that no conversation takes.
        (
            "grafana",
            grafana,
            "if not hits:",
            'if not hits and server.text("/api/boards"):',
            "path /api/boards",
        ),
        ("grafana", grafana, "if not hits:", "if not hits and server.json(title):", "no conversation causes"),
        (
            "harbor",
            audit,
            "    users = ",
            '    settings_by_object or _paginate(administration, "/users", dict, mine="1")\n    users = ',
            "no conversation causes",
        ),
        ("loki", logs, 'direction="forward"', 'direction="forward", page=2', "query.page is not described"),
        ("loki", logs, "_PAGE_SIZE = 5000", "_PAGE_SIZE = 9000", "is 9000, not integer min=1 max=5000"),
        ("loki", logs, "start=int(start * _NANO)", "start=int(start)", "query.start is 1799913600"),
        ("loki", logs, "X-Scope-OrgID", "X-Tenant", "header.X-Tenant is not described"),
    ],
    ids=lambda each: each.__name__.rpartition(".")[2] if hasattr(each, "__name__") else each,
)
def test_a_request_that_violates_the_api_description_is_reported(product, module, old, new, said):
    text = Path(module.__file__).read_text(encoding="utf-8")
    assert text.count(old) == 1
    changed = text.replace(old, new)
    with mock.patch.dict(vars(module)):
        exec(compile(changed, module.__file__, "exec"), vars(module))
        assert said in "\n".join(traffic.of_probes(product, description(product), {module: changed}))


@pytest.mark.parametrize(
    ("status", "answer", "said"),
    [
        (200, [{"name": "a", "repos": 1}], "200.[].repos is not described"),
        (200, [{"repo_count": True}], "200.[].repo_count is True, not integer"),
        (200, {"projects": []}, "200 is {'projects': []}, not array null"),
        (418, [], "418 is not described"),
    ],
)
def test_a_response_that_violates_the_api_description_is_reported(status, answer, said):
    found = description("harbor").of_answer("GET", "/api/v2.0/projects", status, json.dumps(answer))
    assert list(found) == [f"GET /api/v2.0/projects: {said}"]


def swagger_of(table):
    """A description with exactly the facts of Harbor's table."""

    def schema(places, place):
        fact = facts.Fact.parse(places[place])
        below = {
            key.rpartition(".")[2]: schema(places, key) for key in places if key.rpartition(".")[0] == place
        }
        ends = "Length" if fact.type == "string" else "imum"
        plain = {"type": fact.type, "x-nullable": fact.null, f"min{ends}": fact.min, f"max{ends}": fact.max}
        return {
            "object": {"properties": below, "required": fact.needs},
            "array": {"items": below.get("[]", {})},
            "map": {"additionalProperties": below.get("*")},
            "text": None,
            "any": None,
        }.get(fact.type, plain)

    paths = {}
    for operation, places in table.items():
        method, path = operation.split()
        parameters = [
            {"in": where, "name": name, **schema(places, place)}
            for place in places
            for where, _, name in [place.partition(".")]
            if where in {"path", "query"} and name
        ]
        parameters += [
            {"in": "body", "required": True, "schema": schema(places, "body")} for _ in {"body"} & {*places}
        ]
        answers = {place: {"schema": schema(places, place)} for place in places if place.isdigit()}
        paths.setdefault(path, {})[method] = {"parameters": parameters, "responses": answers}
    return json.dumps({"basePath": "", "paths": paths})


def test_the_command_verifies_and_rewrites_the_api_table(tmp_path, monkeypatch, capsys):
    known, given, table = facts.document("harbor"), tmp_path / "swagger.json", tmp_path / "harbor.toml"
    shutil.copy(facts.file_of("harbor"), table)
    monkeypatch.setattr(command, "file_of", lambda _product: table)
    given.write_text(swagger_of(known["published"]).replace('"maximum": 100', '"maximum": 200'))

    def run(*more):
        return command.main(["harbor", str(given), *more]), capsys.readouterr().out

    assert run() == (
        1,
        f"The SHA-256 of {given} is {command.digest(given, [])}. If it is meant, add it to harbor.toml.\n",
    )
    monkeypatch.setitem(known["sha256"], "made up", command.digest(given, []))
    status, said = run()
    assert (status, '+"query.page_size" = "integer max=200"' in said) == (1, True)
    assert (run("--write")[0], run()[0]) == (0, 0)
    assert table.read_text() == facts.file_of("harbor").read_text().replace("max=100", "max=200")


def test_a_parameter_in_the_loki_table_that_its_sources_lack_is_reported(tmp_path):
    table = facts.document("loki")["by_hand"]
    words = " ".join(f'"{each}"' for each in re.findall(r"[\w/{}-]+", str(table)) if each != "direction")
    for file in {tmp_path / each for one in table.values() for each in one["source"]}:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(words + " ".join(each for one in table.values() for each in one.get("says", ())))
    assert list(command.absent("loki", tmp_path)) == [
        "GET /loki/api/v1/query_range: its sources do not have direction"
    ]


def test_an_api_description_is_derived_from_a_go_client(tmp_path):
    files = {
        "client/client.go": 'DefaultBasePath string = "/api"',
        "client/pets/pets_client.go": 'Method: "GET",\nPathPattern: "/pets/{pet_id}",\nReader: &PetReader{}',
        "client/pets/pet.go": (
            "type PetParams struct {\n\tPetID int64\n\tKind string\n\tTag []string\n}\n"
            'func (o *PetParams) WriteToRequest() {\n\tSetPathParam("pet_id")\n'
            '\tSetQueryParam("kind")\n\tSetQueryParam("tag")\n}\n'
            "func (o *PetReader) ReadResponse() {\n\tcase 200:\n\t\tresult := NewPetOK()\n}\n"
            "type PetOK struct {\n\tPayload *models.Pet\n}\n"
        ),
        "models/pet.go": (
            'type Pet struct {\n\t// Required: true\n\tName *string `json:"name"`\n\n'
            '\tAges Ages `json:"ages,omitempty"`\n}\ntype Ages map[string]int64\n'
        ),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    pets = facts.Description(GoClient(tmp_path), facts.Table({}))
    found = [
        *pets.of_request("GET", "/api/pets/rex?tag=a&tag=b", {}, None),
        *pets.of_answer("GET", "/api/pets/1", 200, '{"ages": {"dog": 1.5}}'),
    ]
    assert [each.partition(": ")[2] for each in found] == [
        "path.pet_id is 'rex', not integer",
        "query lacks kind",
        "200 lacks name",
        "200.ages.* is 1.5, not integer",
    ]
