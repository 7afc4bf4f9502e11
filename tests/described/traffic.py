"""Holds what the probes of a product send, receive and read against its description. No socket is opened.

A request that no conversation causes would escape, so the source of the probes is read too: each path in it must have
been requested, and each call of a function by which a request was sent must have sent one.
"""

import ast
import builtins
import importlib
import inspect
import itertools
import json
import re
import sys
import tomllib
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from types import FrameType, ModuleType
from typing import Any
from unittest import mock
from urllib.parse import parse_qsl, urljoin, urlsplit

import yaml

from clusterspec.core import jsonobjects
from clusterspec.probes.oidc.relying_party import Access
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.web import http
from clusterspec.target.resources.accounts import _Administration
from clusterspec.target.secret import Secret
from tests import recorded
from tests.described.facts import Description
from tests.recorded import Answer

HOST, HERE = "product.example", LocalVantage("here")
ORIGIN = f"https://{HOST}"
ACCESS = Access("admin", Secret("admin", "made-up"))
ADMINISTRATION = _Administration(HOST, lambda: ACCESS, HERE, None)
_PATH = re.compile(r"(?:\0|https://\0)*(/[\w\0.-][^\s?]*)(?:\?(\S*))?")
"""A string that is a path, or a URL of the product; \\0 stands for what an f-string fills in."""


@dataclass(frozen=True)
class Request:
    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes | None

    @property
    def path(self) -> str:
        return urlsplit(self.url).path

    @property
    def query(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.url).query, keep_blank_values=True))


@dataclass
class Wire:
    """Stands in for the network.

    answer: returns an `Answer`, or the JSON of one with the status 200.
    of_copies: fields that are read from copies of objects, which nothing watches; the conversation checks them.
    """

    description: Description
    modules: Mapping[ModuleType, tuple[str, ...]]
    answer: Callable[[Request], Any] = lambda _request: None
    requests: list[Request] = field(default_factory=list)
    wrong: list[str] = field(default_factory=list)
    of_copies: set[str] = field(default_factory=set)
    _calls: set[tuple[str, tuple[int, ...]]] = field(default_factory=set)
    _sending: set[tuple[str, str]] = field(default_factory=set)
    _started: set[tuple[str, tuple[int, ...]]] = field(default_factory=set)
    _reads: dict[tuple[str, int, str], bool] = field(default_factory=dict)
    _last: tuple[str, str, str] | None = None

    def request(self, _vantage, method, url, *, headers=None, body=None, **_how):
        asked, frame, files = Request(method, url, headers or {}, body), sys._getframe(), self._files()
        while frame := frame.f_back:
            if frame.f_code.co_filename in files:
                self._calls.add(_site(frame))
                self._sending.add((frame.f_code.co_filename, frame.f_code.co_name))
        self.requests.append(asked)
        self.wrong += self.description.of_request(method, url, asked.headers, body)
        if not (found := self.description.find(method, url)):
            return http.Response(404, body=b"{}")
        said = self.answer(asked)
        said = said if isinstance(said, Answer) else Answer(json.dumps(said))
        self._last = None  # the check parses the text too
        self.wrong += self.description.of_answer(method, url, said.status, said.text)
        self._last = said.text, found[0], str(said.status)
        return http.Response(
            said.status, {key.lower(): each for key, each in said.headers.items()}, said.text.encode()
        )

    def page(self) -> Any:
        """A browser's window, of which only the requests are real."""
        window = mock.MagicMock(url=f"{ORIGIN}/")

        def goto(url, **_how):
            window.url, reply = url, self.request(HERE, "GET", url)
            return mock.Mock(status=reply.status, body=lambda: reply.body)

        def fetch(_script, arguments):
            path, method, headers, body = arguments
            reply = self.request(
                HERE, method, urljoin(ORIGIN, path), headers=headers, body=body and body.encode()
            )
            return reply.status, reply.json()

        def fetch_in_tab(_script, arguments):
            url, options = arguments
            reply = self.request(HERE, options["method"], url, headers=options["headers"])
            return reply.status, reply.text

        window.goto, window.evaluate = goto, fetch
        window.context.new_page().evaluate = fetch_in_tab
        return window

    @contextmanager
    def connected(self) -> Iterator[None]:
        def watching(load):
            def parse(text, *more, **how):
                value, whole = load(text, *more, **how), text.decode() if isinstance(text, bytes) else text
                return (
                    self._watched(value, *self._last[1:]) if self._last and whole == self._last[0] else value
                )

            return parse

        # A generator sends when its caller has gone on, so its calls are noted when they are made.
        def noting(generator):
            def start(*given, **how):
                self._started.add(_site(sys._getframe(1)))
                return generator(*given, **how)

            return start

        with ExitStack() as stack:
            stack.enter_context(mock.patch.object(http, "request", self.request))
            stack.enter_context(mock.patch.object(json, "loads", watching(json.loads)))
            stack.enter_context(mock.patch.object(yaml, "load", watching(yaml.load)))
            for owner, name, each in [one for module in self.modules for one in _generators(module)]:
                stack.enter_context(mock.patch.object(owner, name, noting(each)))
            yield

    def _files(self) -> set[str]:
        return {module.__file__ for module in self.modules}

    def _watched(self, value: Any, operation: str, place: str) -> Any:
        """The value, whose objects note which fields are read: a field that is never there is a mistake too."""
        fact, wire = self.description.fact(operation, place), self
        if not fact or fact.type == "any" or not isinstance(value, list | dict):
            return value
        if isinstance(value, list):
            return [self._watched(each, operation, f"{place}.[]") for each in value]
        if fact.type == "union":
            return self._watched(value, operation, f"{place}.<{value.get(fact.by)}>")
        if fact.type == "map":
            return {key: self._watched(each, operation, f"{place}.*") for key, each in value.items()}

        class Watched(dict):
            def get(self, key, default=None):
                wire._note(key, operation, place)
                return super().get(key, default)

            def __getitem__(self, key):
                wire._note(key, operation, place)
                return super().__getitem__(key)

        return Watched({key: self._watched(each, operation, f"{place}.{key}") for key, each in value.items()})

    def _note(self, key: str, operation: str, place: str) -> None:
        frame = sys._getframe(2)
        while frame.f_code.co_filename == jsonobjects.__file__:
            frame = frame.f_back
        if frame.f_code.co_filename in self._files():
            # One line may read objects of several kinds, of which only some have the field.
            read = frame.f_code.co_filename, frame.f_lineno, key
            self._reads[read] = bool(self.description.fact(operation, f"{place}.{key}")) or bool(
                self._reads.get(read)
            )

    def unknown_fields(self) -> Iterator[str]:
        for (file, line, key), known in self._reads.items():
            if not known and key not in self.of_copies:
                yield f"{_short(file)}:{line} reads the field {key}, which is not described"

    def unsent(self, sources: Mapping[ModuleType, str]) -> Iterator[str]:
        for module, others in self.modules.items():
            file = module.__file__
            text = sources.get(module) or Path(file).read_text(encoding="utf-8")
            nodes = list(_nodes(ast.parse(text), text.splitlines(), others))
            calls = {(one.end_lineno, one.end_col_offset): one for one in nodes if isinstance(one, ast.Call)}
            names = {end: ast.unparse(call.func) for end, call in calls.items()}
            sent = {end for end in calls if (file, end) in self._calls}
            started = {end for end in calls if (file, end) in self._started}
            senders = {names[end] for end in sent} - set(dir(builtins))
            senders |= {names[end] for end in started if (file, names[end].split(".")[-1]) in self._sending}
            for end, call in calls.items():
                if names[end] in senders and end not in sent | started:
                    yield f"{_short(file)}:{call.lineno} has a request that no conversation causes"
            for node in nodes:
                if (path := _PATH.fullmatch(_text(node))) and not self._requested(path[1], path[2] or ""):
                    shown = path[0].replace("\0", "…")
                    yield f"{_short(file)}:{node.lineno} has the path {shown}, which no conversation requests"

    def _requested(self, path: str, query: str) -> bool:
        form, names = ".*".join(map(re.escape, path.split("\0"))), set(re.findall(r"(?:^|&)(\w+)=", query))
        return any(
            re.search(rf"{form}(?!(?<=\w)\w)", one.path) and names <= set(one.query) for one in self.requests
        )


def _site(frame: FrameType) -> tuple[str, tuple[int, ...]]:
    """The file, and the line and column at which the running call ends."""
    position = next(itertools.islice(frame.f_code.co_positions(), frame.f_lasti // 2, None))
    return frame.f_code.co_filename, (position[1], position[3])


def _generators(module: ModuleType) -> Iterator[tuple[Any, str, Any]]:
    for owner in (module, *filter(inspect.isclass, vars(module).values())):
        for name, each in vars(owner).items():
            if inspect.isgeneratorfunction(each) and each.__module__ == module.__name__:
                yield owner, name, each


def _short(file: str) -> str:
    return file.rpartition("clusterspec/")[2]


def _nodes(node: ast.AST, lines: list[str], others: tuple[str, ...]) -> Iterator[ast.AST]:
    """Without the statements that begin with one of `others`, docstrings, and the pieces of f-strings."""
    if isinstance(node, ast.stmt) and lines[node.lineno - 1].lstrip().startswith(others):
        return
    yield node
    for child in ast.iter_child_nodes(node):
        if not (isinstance(child, ast.Constant) and isinstance(node, ast.JoinedStr | ast.Expr)):
            yield from _nodes(child, lines, others)


def _text(node: ast.AST) -> str:
    if isinstance(node, ast.JoinedStr):
        return "".join(each.value if isinstance(each, ast.Constant) else "\0" for each in node.values)
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ""


def conversation(product: str) -> ModuleType:
    """The module of a product, which has `talk(wire)`, MARK and MODULES.

    MARK: a regular expression that shows that a source file speaks to the product. MODULES: all that do, each with
    the beginnings of its statements that have a path or a request and are no request to this product.
    """
    return importlib.import_module(f"tests.described.{product}")


def of_probes(
    product: str, description: Description, sources: Mapping[ModuleType, str] | None = None
) -> list[str]:
    """What differs from the description. sources: of modules, in place of their files."""
    wire = Wire(description, conversation(product).MODULES)
    try:
        with wire.connected():
            conversation(product).talk(wire)
    except Exception:
        # A probe fails on the 404 for an unknown operation, which is the better message.
        if not wire.wrong:
            raise
        return list(dict.fromkeys(wire.wrong))
    return list(dict.fromkeys((*wire.wrong, *wire.unknown_fields(), *wire.unsent(sources or {}))))


def of_recordings(product: str, description: Description) -> list[str]:
    """What differs in tests/recorded. An answer's `request` is by default a GET of the path in its `to`."""
    file, wrong = Path(recorded.__file__).with_name(f"{product}.toml"), list[str]()
    for each in tomllib.loads(file.read_text(encoding="utf-8"))["answers"]:
        method, url = (each.get("request") or "GET " + re.search(r"/[^\s,]*", each["to"])[0]).split()
        said = each.get("status", 200), each.get("text", ""), each.get("within", "")
        wrong += (f"{each['to']}: {one}" for one in description.of_answer(method, url, *said))
    return wrong
