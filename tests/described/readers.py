"""The three forms in which makers publish an API: a Swagger file, and clients generated in Go and in Python.

The clients are read as text: the import of authentik's alone takes longer than all of these tests may.
"""

import ast
import re
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache, cached_property
from importlib import metadata
from pathlib import Path
from typing import Any

import yaml

from tests.described.facts import Description, Fact, Published, Table, document


@dataclass(frozen=True)
class Shape:
    """A fact, and the shapes of its parts by their names. Models refer to each other, so parts are made late."""

    fact: Fact
    part: Callable[[str], Shape | None] = lambda _name: None

    def but(self, **changed: Any) -> Shape:
        return Shape(replace(self.fact, **changed), self.part)


def _holding(fact: Fact, parts: dict[str, Any], shape: Callable[[Any], Shape] = lambda one: one) -> Shape:
    return Shape(fact, cache(lambda name: shape(parts[name]) if name in parts else None))


def _operation(
    path: dict[str, Shape], query: dict[str, Shape], needs: list[str], more: dict[str, Shape]
) -> Shape:
    asked = {"query": _holding(Fact("object", needs=tuple(needs)), query)} if query else {}
    return _holding(Fact("object"), {"path": _holding(Fact("object"), path), **asked, **more})


class _Reader:
    """index: what a reader needs to know of each operation, for `_shape`."""

    index: dict[str, Any]

    def __init__(self, source: Path):
        self.source, self._shapes = source, cache(self._shape)

    def _shape(self, operation: str) -> Shape:
        raise NotImplementedError

    def operations(self) -> list[str]:
        return list(self.index)

    def fact(self, operation: str, place: str) -> Fact | None:
        shape = self._shapes(operation) if operation in self.index else None
        for name in place.split("."):
            shape = shape and shape.part(name)
        return shape and shape.fact


class Swagger(_Reader):
    """A file in Swagger 2.0, of a server in Go: it writes an empty list as null."""

    @cached_property
    def _whole(self):
        return yaml.load(self.source.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))

    @cached_property
    def index(self):
        return {
            f"{method.upper()} {self._whole['basePath']}{path}": each
            for path, methods in self._whole["paths"].items()
            for method, each in methods.items()
        }

    def _resolved(self, item):
        while "$ref" in item:
            _, section, name = item["$ref"].split("/")
            item = self._whole[section][name]
        return item

    def _shape(self, operation):
        parameters = [self._resolved(each) for each in self.index[operation].get("parameters", ())]
        path, query, header = (
            {each["name"]: self._of(each) for each in parameters if each["in"] == where}
            for where in ("path", "query", "header")
        )
        more = {"header": _holding(Fact("object"), header)}
        for each in (one for one in parameters if one["in"] == "body"):
            more["body"] = self._of(each["schema"]).but(null=not each.get("required"))
        for status, each in self.index[operation]["responses"].items():
            schema = self._resolved(each).get("schema")
            more[str(status)] = self._of(schema) if schema else Shape(Fact("text"))
        needs = [each["name"] for each in parameters if each["in"] == "query" and each.get("required")]
        return _operation(path, query, needs, more)

    def _of(self, schema):
        schema = self._resolved(schema)
        if "properties" in schema:
            return _holding(
                Fact("object", needs=tuple(schema.get("required", ()))), schema["properties"], self._of
            )
        if "items" in schema:
            return _holding(Fact("array", null=True), {"[]": schema["items"]}, self._of)
        if schema.get("type", "object") == "object":
            values = schema.get("additionalProperties")
            return _holding(Fact("map"), {"*": values if isinstance(values, dict) else None}, self._any_or)
        least, most = (schema.get(f"{end}imum", schema.get(f"{end}Length")) for end in ("min", "max"))
        kind = "time" if schema.get("format") == "date-time" else schema["type"]
        return Shape(Fact(kind, bool(schema.get("x-nullable")), least, most, tuple(schema.get("enum", ()))))

    def _any_or(self, schema):
        return self._of(schema) if schema else Shape(Fact("any"))


class GoClient(_Reader):
    """The folder of a client that go-swagger has generated."""

    _PLAIN = (
        ("string", "string"),
        ("bool", "boolean"),
        (r"u?int\d*", "integer"),
        (r"float\d+", "number"),
        (r"strfmt\.DateTime", "time"),
        (r"interface\{\}|any", "any"),
    )

    def _text(self, pattern):
        return "\n".join(file.read_text(encoding="utf-8") for file in sorted(self.source.glob(pattern)))

    @cached_property
    def index(self):
        (base,) = re.findall(r'DefaultBasePath string = "(.*)"', self._text("client/*.go"))
        form = r'Method: +"(\w+)",\s+PathPattern: +"(.*?)",.*?Reader: +&(\w+)Reader'
        # The description cannot say that this parameter is the whole rest of the path.
        return {
            f"{method} {base}{path.replace('_proxy_route}', '_proxy_route...}')}": (folder.name, name)
            for folder in (self.source / "client").iterdir()
            for method, path, name in re.findall(
                form, self._text(f"client/{folder.name}/*_client.go"), re.DOTALL
            )
        }

    @cached_property
    def _models(self):
        return dict(
            re.findall(
                r"^type (\w+) (struct \{\n.*?^\}|\S+)", self._text("models/*.go"), re.MULTILINE | re.DOTALL
            )
        )

    def _shape(self, operation):
        folder, name = self.index[operation]
        text = self._text(f"client/{folder}/*.go")

        def block(start):
            return re.search(rf"^{start}.*?^\}}", text, re.MULTILINE | re.DOTALL)[0]

        types = dict(re.findall(r"^\t(\w+) +(\S+)$", block(f"type {name}Params struct"), re.MULTILINE))
        by_word = {key.lower(): kind for key, kind in types.items()}
        writer = block(rf"func \(o \*{name}Params\) WriteToRequest")
        path, query = (
            {
                key: by_word[re.sub(r"\W|_", "", key).lower()]
                for key in re.findall(rf'Set{where}Param\("(.*?)"', writer)
            }
            for where in ("Path", "Query")
        )
        body = re.search(r"SetBodyParam\(o\.(\w+)", writer)
        more = {"body": self._of(types[body[1]])} if body else {}
        reader = block(rf"func \(o \*{name}Reader\) ReadResponse")
        for status, answer in re.findall(r"case (\d+):\s+result := New(\w+)", reader):
            payload = re.search(r"Payload +(\S+)", block(f"type {answer} struct"))
            more[status] = self._of(payload[1]) if payload else Shape(Fact("text"))
        needs = [key for key, kind in query.items() if kind[0] not in "*["]
        path, query = ({key: self._of(kind) for key, kind in each.items()} for each in (path, query))
        return _operation(path, query, needs, more)

    def _of(self, kind):
        kind = kind.lstrip("*").removeprefix("models.")
        for start, name, part in (("[]", "array", "[]"), ("map[string]", "map", "*")):
            if kind.startswith(start):
                return _holding(Fact(name, null=True), {part: kind.removeprefix(start)}, self._of)
        if plain := next((name for form, name in self._PLAIN if re.fullmatch(form, kind)), None):
            return Shape(Fact(plain))
        if not (model := self._models[kind]).startswith("struct"):
            return self._of(model)
        fields = re.findall(r'((?:\t//.*\n)*)\t\w+ +(\S+) +`json:"([^",]+)', model)
        needs = tuple(key for comment, _, key in fields if "Required: true" in comment)
        return _holding(Fact("object", needs=needs), {key: each for _, each, key in fields}, self._of)


class PythonClient(_Reader):
    """The package of a client that OpenAPI Generator has made, with models of pydantic."""

    _PLAIN = {  # noqa: RUF012 - never changed
        **dict.fromkeys(("str", "StrictStr"), "string"),
        **dict.fromkeys(("int", "StrictInt"), "integer"),
        **dict.fromkeys(("float", "StrictFloat"), "number"),
        "StrictBool": "boolean",
        "UUID": "uuid",
        "datetime": "time",
        "date": "string",
        "Any": "any",
        "object": "any",
    }

    def _text(self, name):
        return (self.source / name).read_text(encoding="utf-8")

    @cached_property
    def index(self):
        (base,) = re.findall(r'self\._base_path = "(.*?)"', self._text("configuration.py"))
        found = {}
        for file in (self.source / "api").glob("*_api.py"):
            text = file.read_text(encoding="utf-8")
            for each in re.finditer(r"method='(\w+)',\s+resource_path='(.*?)'", text):
                found[f"{each[1]} {base.removeprefix('http://localhost')}{each[2]}"] = text, each.start()
        return found

    @cached_property
    def _files(self):
        pairs = re.findall(r"models\.(\w+) import (\w+)", self._text("models/__init__.py"))
        return {name: f"models/{module}.py" for module, name in pairs}

    def _shape(self, operation):
        text, end = self.index[operation]
        writer = text[text.rindex("    def _", 0, end) : end]
        name = re.match(r" +def _(\w+)_serialize", writer)[1]
        method = text[text.rindex(f"def {name}(", 0, end) : end]
        signature = ast.parse(f"{method.partition('_request_timeout')[0]}): ...").body[0].args
        types = {each.arg: each.annotation for each in signature.args[1:]}
        needed = {each.arg for each in signature.args[: len(signature.args) - len(signature.defaults)]}
        path = re.findall(r"_path_params\['(.*?)'\] = (\w+)", writer)
        query = re.findall(r"_query_params\.append\(\s*\(\s*'(.*?)',\s*(\w+)", writer)
        body = re.search(r"_body_params = (\w+)", writer)
        more = {"body": self._of(types[body[1]])} if body else {}
        answers = ast.literal_eval(re.search(r"_response_types_map: .*?= (\{.*?\})", method, re.DOTALL)[1])
        for status, kind in answers.items():
            more[status] = self._of(ast.parse(kind, mode="eval").body) if kind else Shape(Fact("text"))
        needs = [key for key, each in query if each in needed]
        path, query = ({key: self._of(types[each]) for key, each in pairs} for pairs in (path, query))
        return _operation(path, query, needs, more)

    def _of(self, node):
        if isinstance(node, ast.Name):
            return Shape(Fact(self._PLAIN[node.id])) if node.id in self._PLAIN else self._model(node.id)
        first, *rest = node.slice.elts if isinstance(node.slice, ast.Tuple) else [node.slice]
        match node.value.id:
            case "List":
                return _holding(Fact("array"), {"[]": first}, self._of)
            case "Dict":
                return _holding(Fact("map"), {"*": rest[0]}, self._of)
            case "Optional":
                return self._of(first).but(null=True)
            case "Annotated":
                ends = {"min_length": "min", "ge": "min", "max_length": "max", "le": "max"}
                bounds = (each for each in rest[0].keywords if each.arg in ends)
                return self._of(first).but(
                    **{ends[each.arg]: ast.literal_eval(each.value) for each in bounds}
                )
            case "Union" if self._of(first).fact.type == "number":
                return Shape(Fact("number"))
        raise ValueError(f"an unknown type: {ast.unparse(node)}")

    @cache  # noqa: B019 - there is one reader, to the end
    def _model(self, name):
        text = self._text(self._files[name])
        if "(str, Enum)" in text:
            return Shape(Fact("string", of=tuple(re.findall(r"^    \w+ = '(.*)'$", text, re.MULTILINE))))
        if variants := re.search(r"_ONE_OF_SCHEMAS = (\[.*\])", text):
            # Each variant has the value that names it as the default of this field.
            named = {
                f"<{found[1]}>": each
                for each in ast.literal_eval(variants[1])
                if (
                    found := re.search(
                        r"^    component: .* = '(.*)'$", self._text(self._files[each]), re.MULTILINE
                    )
                )
            }
            return _holding(Fact("union", by="component"), named, self._model)
        (model,) = ast.parse(text[text.index(f"class {name}(") : text.index("    __properties")]).body
        fields, needs = {}, []
        for each in (one for one in model.body if isinstance(one, ast.AnnAssign)):
            how = (
                {one.arg: one.value for one in each.value.keywords}
                if isinstance(each.value, ast.Call)
                else None
            )
            key = how["alias"].value if how and "alias" in how else each.target.id
            fields[key] = each.annotation
            needs += [key] * (each.value is None or (how is not None and "default" not in how))
        return _holding(Fact("object", needs=tuple(needs)), fields, self._of)


READERS = {"swagger": Swagger, "go-client": GoClient}


@cache
def _installed(package: str) -> PythonClient:
    return PythonClient(Path(str(metadata.distribution(package).locate_file(package.replace("-", "_")))))


def description(product: str, published: Published | None = None) -> Description:
    """The facts of a product: by default from its makers' package if it has one, and else from its table."""
    found = document(product)
    own = _installed(found["package"]) if "package" in found else Table(found.get("published", {}))
    return Description(published or own, Table(found["by_hand"]))
