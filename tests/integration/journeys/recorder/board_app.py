"""A web application that logs the effect of each action, and tells the test where its elements are on the screen."""

import json
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs

PASSWORD = "correct-horse-battery"
LOGIN = """<title>Sign in</title><form method=post action=/login><label>Username <input name=username></label>
<label>Password <input name=password type=password></label><button>Sign in</button></form>"""
SECOND = """<title>Second</title><a href=/logout>Sign out</a><h1 id=heading>The second page</h1>"""
SCRIPT = """<script>
function log(...words) {
    const request = new XMLHttpRequest();
    request.open("POST", "/log", false);  // keeps the order
    request.send(words.join(" "));
}
let origin = null;
addEventListener("pointermove", event => { origin = [event.screenX - event.clientX, event.screenY - event.clientY]; });
const locate = (root, left, top) => [...root.querySelectorAll("*")].flatMap(node => {
    const box = node.getBoundingClientRect();
    if (node.shadowRoot) return locate(node.shadowRoot, left, top);
    if (node.contentDocument) return locate(node.contentDocument, left + box.x, top + box.y);
    const place = [left + box.x + Math.min(box.width / 2, 20), top + box.y + box.height / 2];
    return node.id && box.width ? [[node.id, place]] : [];
});
// Only the test waits for these requests.
if (!navigator.userAgent.includes("Headless")) (async () => {
    for (;;) {
        const {serial} = await (await fetch("/question")).json();
        await new Promise(requestAnimationFrame);
        const places = origin && Object.fromEntries(locate(document, ...origin));
        await fetch("/answer", {method: "POST", body: JSON.stringify({serial, places, url: location.pathname})});
    }
})();
</script>"""


class Board(ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.effects, self.serial, self.answer = [], 0, {"serial": 0}
        self.changed = threading.Condition()
        self.has_news = False
        self.notes, self.loads, self.is_new, self.is_full = [], 0, True, False

    def handle_error(self, request, client_address):
        """The browser drops its pending question when it navigates."""

    def apply(self, effect):
        self.effects.append(effect)
        action, _, note = effect.partition(" ")
        self.has_news &= action != "read"
        self.is_new &= action != "welcomed"
        if action == "add":
            self.notes.append(note)
        elif action == "delete" and note in self.notes:
            self.notes.remove(note)

    def ask_page(self, timeout=1.0):
        """Return the page's path and the screen position of each element, measured after this call; or None."""
        with self.changed:
            self.serial += 1
            self.changed.notify_all()
            return (
                self.answer
                if self.changed.wait_for(lambda: self.answer["serial"] == self.serial, timeout)
                else None
            )


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, body="", status=200, **headers):
        self.send_response(status)
        for name, value in {"Content-Type": "text/html; charset=utf-8", **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        board = self.server
        if self.path == "/question":
            with board.changed:
                board.changed.wait_for(lambda: board.serial != board.answer["serial"], 0.5)
            self.reply(json.dumps({"serial": board.serial}))
        elif "session=" not in self.headers.get("Cookie", ""):
            self.reply(LOGIN)
        elif self.path == "/notes":
            board.loads += 1
            page = Path(__file__).with_name("notes.html").read_text(encoding="utf-8")
            page = page.replace("HAS_NEWS", json.dumps(board.has_news))
            rows = (
                f"<li><span id=note>{note}</span> <button id=delete hidden>Delete</button></li>"
                for note in board.notes
            )
            self.reply(
                page.replace("ROWS", "".join(rows)).replace("IS_NEW", json.dumps(board.is_new)) + SCRIPT
            )
        elif self.path.startswith("/second"):
            board.effects.append("second")
            self.reply(SECOND + SCRIPT)
        else:
            self.reply(Path(__file__).with_name("board.html").read_text(encoding="utf-8") + SCRIPT)

    def do_POST(self):
        board, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if self.path == "/login":
            if parse_qs(body).get("password") != [PASSWORD]:
                return self.reply(f"<p role=alert>Invalid password</p>{LOGIN}", 401)
            return self.reply(
                status=303, Location="/", Set_Cookie="session=0123456789abcdef0123456789; HttpOnly"
            )
        with board.changed:
            if self.path == "/answer":
                board.answer = json.loads(body)
            elif board.is_full and body.startswith("add "):
                return self.reply("Disk is full", 507)
            else:
                board.apply(body)
            board.changed.notify_all()
        return self.reply()


@contextmanager
def serve_board():
    with Board() as board:
        threading.Thread(target=board.serve_forever, daemon=True).start()
        yield board
        board.shutdown()
