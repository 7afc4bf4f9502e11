"""Loki and Grafana as functions `answer(path, query, headers, body)`; tests/described checks what they say."""

import json
import re
from dataclasses import replace

from tests import recorded

LOKI, GRAFANA = map(recorded.answers, ("loki", "grafana"))


def loki(entries, *, most=5000, tenant=None, metrics=""):
    """Loki with these (labels, nanoseconds, line): the start of a range is included, and its end is not."""

    def answer(path, query, headers, _body):
        if path in LOKI or path == "/metrics":
            return LOKI.get(path, recorded.Answer(metrics))
        if tenant and headers["X-Scope-OrgID"] != tenant:
            return LOKI["any, without a tenant"]
        within = [one for one in entries if int(query["start"]) <= one[1] < int(query["end"])]
        if path.endswith("/values"):
            found = sorted({labels[path.split("/")[-2]] for labels, _, _ in within})
            return {"status": "success", "data": found} if found else LOKI["/label/NAME/values, none"]
        if (limit := int(query.get("limit", 100))) > most:
            refusal = LOKI["/query_range, beyond the limit"]
            return replace(refusal, text=refusal.text.replace("(5000 > 1000)", f"({limit} > {most})"))
        selector, _, text = query["query"].partition(" |= ")
        wanted = re.findall(r'(\w+)(=~?)"([^"]*)"', selector)
        found = [
            one
            for one in sorted(within, key=lambda one: one[1], reverse=query.get("direction") != "forward")
            if all(re.fullmatch(value, one[0].get(key, "")) for key, _, value in wanted)
            and json.loads(text or '""') in one[2]
        ]
        streams = {}
        for labels, at, line in found[:limit]:
            streams.setdefault(str(labels), {"stream": labels, "values": []})["values"].append(
                [str(at), line]
            )
        return {"status": "success", "data": {"resultType": "streams", "result": [*streams.values()]}}

    return answer


def a_grafana(*, loki_answers=True, instances=("10.0.2.1:9100", "10.0.2.2:9100"), lacking="nothing"):
    def answer(path, query, _headers, body):
        if path == "/api/ds/query":
            asked = json.loads(body)["queries"]
            assert all(
                one["datasource"]["uid"] == "prometheus" and 'cluster=""' in one["expr"] for one in asked
            )
            results = {
                one["refId"]: GRAFANA[f"{path}, {'empty' if lacking in one['expr'] else 'data'}"]
                for one in asked
            }
            return {"results": {key: one.json for key, one in results.items()}}
        if path.endswith("/values"):
            assert query["match[]"].startswith("node_uname_info{")
            return {"status": "success", "data": instances if "/instance/" in path else []}
        if path.startswith("/api/datasources/proxy/"):
            return recorded.Answer("{}", 200 if loki_answers or "/loki/" not in path else 502)
        return GRAFANA[path]

    return answer
