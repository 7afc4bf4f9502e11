"""Each kind of entry in former.toml works, tested on a copy of the import hook with a table of its own."""

import asyncio
import dataclasses
import importlib
import inspect
import sys
import tomllib
from unittest import mock

import pytest

from clusterspec.compat import table
from tests import warm
from tests.architecture.code import ROOT

SOURCE = """
import abc, contextlib, functools, typing

def divide(number, divisor=1): return number / divisor
def count_up(limit): yield from range(limit)
async def fetch(url): return url
def subtract(left, right): return left - right
def halve(number): return divide(number, 2)

@contextlib.contextmanager
def hold(lock): yield lock

@functools.cache
def load(path): return [path]

class Point(typing.NamedTuple):
    height: int

class Client:
    def run(self): return self.send(request="ping")
    def send(self, request): return request
    @property
    def is_open(self): return True
    @staticmethod
    def parse(text): return text
    @classmethod
    def create(cls, url): return cls, url

class LoudClient(Client):
    def send(self, request): return super().send(request).upper()

class Store(abc.ABC):
    def __init_subclass__(cls, label=""): cls.label = label
    @abc.abstractmethod
    def save(self): ...
"""
TABLE = """
[modules]
"first" = "second"
"second" = "present"
"split" = ["present"]
[names]
"first:shared" = "first:divided"
"first:Asker.said" = "first:Asker.asked"
"other:quotient" = "first:shared"
"second:divided" = "present:divide"  # a "comment"
"second:Asker" = "second:Client"
"present:Client.asked" = "present:Client.send"
"present:Asker.opened" = "present:Client.is_open"
"present:Client.made" = "present:Client.create"
"present:Store.kept" = "present:Store.save"
"second:minus" = "present:subtract"
"unused:old" = "unused:new"
[keywords]
"first:shared" = { one = "given" }
"first:Asker.said" = { what = "request" }
"second:divide" = { by = "divisor" }
"present:divide" = { given = "number" }
"present:count_up" = { most = "limit" }
"present:fetch" = { where = "url" }
"present:subtract" = { right = "left", first = "left" }
"present:hold" = { what = "lock" }
"present:load" = { where = "path" }
"present:Point" = { up = "height" }
"present:Client.parse" = { said = "text" }
"present:Client.create" = { where = "url" }
"unused:new" = { old = "new" }
[signatures]
"first:minus" = ["right,unused,first"]
[wrappers]
"""


@pytest.fixture
def module(tmp_path, monkeypatch):
    """The module of `SOURCE`, imported by its first name."""
    package = tmp_path / "renamed"
    (package / "compat").mkdir(parents=True)
    hook = ("__init__", "_patching", "amendments", "imports", "keywords", "members", "signatures", "table")
    for file in ("__init__.py", *(f"compat/{name}.py" for name in hook)):
        (package / file).write_text(
            (ROOT / "clusterspec" / file).read_text().replace("clusterspec", "renamed")
        )
    (package / "compat/former.toml").write_text(TABLE)
    (package / "present.py").write_text(SOURCE)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "meta_path", list(sys.meta_path))
    yield importlib.import_module("renamed.first")
    for name in [name for name in sys.modules if name.partition(".")[0] == "renamed"]:
        del sys.modules[name]


def test_the_line_parser_agrees_with_tomllib():
    document = tomllib.loads((ROOT / "clusterspec/compat/former.toml").read_text())
    assert document.pop("modules") == {**table.MOVED, **table.SPLIT}
    for section, entries in document.items():
        expected = {}
        for key, value in entries.items():
            module, _, name = key.partition(":")
            names = expected.setdefault(table.current(module).removeprefix(table.PREFIX), {})
            names[name] = names.get(name, {}) | value if section == "keywords" else names.get(name, value)
        assert dict(getattr(table, section.upper())) == expected


@pytest.mark.usefixtures("module")
def test_only_the_entries_of_imported_modules_are_parsed():
    own_table = sys.modules["renamed.compat.table"]
    assert "unused" in list(own_table.NAMES)
    assert list(own_table.NAMES._parsed) == list(own_table.KEYWORDS._parsed) == ["present"]


def test_repeatedly_renamed_modules_functions_and_keywords_resolve_to_the_current_name(module):
    assert (
        module.shared is module.divided is module.divide is importlib.import_module("renamed.other").quotient
    )
    assert module.shared(one=6, by=2) == module.divided(given=3) == module.divide(number=3) == 3
    assert module.Asker().said(what="hello") == "hello"


@pytest.mark.parametrize(
    "path", ["first.shared", "second.divided", "other.quotient", "split.divide", "split.shared"]
)
def test_a_patch_of_a_former_name_reaches_the_callers_and_is_undone(module, path):
    owner_name, name = path.split(".")
    owner, divide = importlib.import_module(f"renamed.{owner_name}"), module.divide
    with mock.patch(f"renamed.{path}", return_value="outer") as outer:
        assert (module.halve(4), getattr(owner, name)) == ("outer", outer)
        for inner, expected in ((lambda *_: "inner", "inner"), (divide, 2)):
            with mock.patch.object(owner, name, inner):
                assert module.halve(4) == expected
            assert module.halve(4) == "outer"
    assert module.halve(4) == 2
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(owner, name, lambda *_: "patched")
        assert module.halve(4) == "patched"
    assert getattr(owner, name) is module.divide is divide
    assert name not in vars(owner)


def test_current_and_new_attributes_can_be_set_patched_and_deleted(module):
    module.added = 1
    with mock.patch.object(module, "divide", return_value="patched"):
        assert (module.halve(4), module.shared(), module.added) == ("patched", "patched", 1)
    del module.added
    assert (module.halve(4), hasattr(module, "added")) == (2, False)


def test_a_former_signature_survives_later_renames(module):
    assert module.minus(1, None, 3) == module.minus(1, None, first=3) == module.minus(3, 1) == 2


def test_a_present_parameter_is_never_redirected(module):
    assert module.subtract(left=3, right=1) == 2


def test_former_keywords_work_on_every_kind_of_callable(module):
    assert module.Client.parse(said="a") == module.Client().parse(said="a") == "a"
    assert (
        module.LoudClient.create(where="a") == module.LoudClient().made(where="a") == (module.LoudClient, "a")
    )
    assert list(module.count_up(most=2)) == [0, 1]
    assert inspect.isgeneratorfunction(module.count_up)
    assert asyncio.run(module.fetch(where="a")) == "a"
    assert inspect.iscoroutinefunction(module.fetch)
    assert module.Point(up=2).up == 2
    with module.hold(what="a") as lock:
        assert lock == "a"


def test_a_cached_function_keeps_its_cache(module):
    cached = module.load(where="a")
    assert module.load(path="a") is cached
    assert module.load.cache_info().hits == 1
    module.load.cache_clear()
    assert module.load(path="a") is not cached


def test_a_call_without_keywords_costs_one_frame_and_no_lookup(module):
    events = []
    profiler = sys.getprofile()
    sys.setprofile(lambda frame, event, _: events.append((event, frame.f_code.co_name)))
    module.divide(1)
    sys.setprofile(profiler)
    assert events[:2] == [("call", "call"), ("call", "divide")]


def test_pytest_hides_the_wrapper_in_tracebacks(module):
    with pytest.raises(ZeroDivisionError) as error:
        module.divide(1, by=0)
    assert [entry.name for entry in error.traceback.filter(error)][1:] == ["divide"]


def test_a_former_method_dispatches_through_the_instance(module):
    client = module.LoudClient()
    assert (client.asked("a"), client.said("a"), client.opened) == ("A", "A", True)
    for name in ("send", "asked"):
        with mock.patch.object(client, name, return_value="patched"):
            assert client.run() == client.said("a") == "patched"
    assert client.run() == "PING"


@pytest.mark.parametrize(("base", "expected"), [("Client", "ping!"), ("LoudClient", "PING!")])
def test_an_override_of_a_former_name_is_called(module, base, expected):
    parent = getattr(module, base)

    class WithSuper(parent):
        def said(self, what):
            return super().said(what) + "!"

    @dataclasses.dataclass(slots=True)
    class WithExplicitBase(parent):
        def asked(self, request):
            return parent.asked(self, request) + "!"

    class Mixin:
        def asked(self, request):
            return super().asked(request) + "!"

    class WithMixin(Mixin, parent):
        pass

    class WithFormerKeyword(parent):
        def send(self, what):
            return super().send(what) + "!"

    class Grandchild(WithSuper):
        def send(self, request):
            return super().send(request) + "?"

    for subclass in (WithSuper, WithExplicitBase, WithMixin, WithFormerKeyword):
        assert subclass().run() == subclass().said("ping") == subclass().asked("ping") == expected
    assert Grandchild().run() == Grandchild().said("ping") == f"{expected}?"


def test_properties_and_classmethods_are_overridden_by_their_former_names(module):
    class Closed(module.Client):
        @property
        def opened(self):
            return not super().opened

        @classmethod
        def made(cls, where):
            return super().made(where=where * 2)

    assert Closed().is_open is False
    assert Closed.create(url="a") == (Closed, "aa")


def test_a_former_name_implements_an_abstract_method(module):
    class FileStore(module.Store, label="file"):
        def kept(self):
            return "saved"

    assert (FileStore().save(), FileStore.label) == ("saved", "file")


PLUGIN = """
def pytest_collection_finish(session):
    modules = {item.path.stem: item.module for item in session.items}
    print("former:", modules["public_path"].WRITTEN, callable(modules["moving"].Keepers.finding))
"""


def test_a_collected_step_module_has_its_former_names(tmp_path):
    (tmp_path / "show_former.py").write_text(PLUGIN)
    options = ["--collect-only", "-q", "-o", f"pythonpath=. {tmp_path}", "-p", "show_former"]
    process = warm.run(
        ["pytest", *options, "steps/networking/public_path.py", "steps/storage/moving.py"], cwd=ROOT
    )
    assert "former: 60.0 True" in process.stdout, process.stdout + process.stderr
