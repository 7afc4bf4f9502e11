"""What a single line of a log says."""

import json

import pytest

from clusterspec.check.health.logs import crashes, lines, signatures
from clusterspec.check.health.logs.rules import (
    CANNOT_CONNECT,
    CREDENTIALS_REFUSED,
    DATA_UNUSABLE,
    PERMISSION_DENIED,
)


@pytest.mark.parametrize("signature", signatures.SIGNATURES, ids=lambda signature: signature.matches[:40])
def test_a_signature_matches_its_example_and_not_its_harmless_counterpart(signature):
    pattern = signatures.combine_patterns([signature])
    assert signature.source
    assert signature.rule or signature.means in {"inbound", "hang-up", "routine", "omission"}
    assert pattern.search(signature.matches)
    assert not pattern.search(signature.harmless)
    if signature.rule:
        assert signatures.match_failure(signature.matches) is signature


@pytest.mark.parametrize(
    ("text", "level"),
    [
        ('{"level":30,"msg":"ERROR: long poll timed out"}', "info"),
        ('{"level":40,"msg":"slow"}', "warning"),
        ('{"level":50,"msg":"queue is gone"}', "error"),
        ('{"level":0,"msg":"reconciled"}', ""),
        ('{"rule":{"severity":"critical"},"level":"info"}', "info"),
        ('{"message":"failed","severity":"WARNING"}', "warning"),
        ('{"t":{"$date":"2030-01-02T03:04:05Z"},"s":"I",  "msg":"Error receiving request"}', "info"),
        ('{"s":"D2","msg":"failed"}', "info"),
        ('{"s":"E","msg":"cut in the mid', "error"),
        ('{"@level":"error","@message":"sealed"}', "error"),
        ('msg="saw ERROR: level=error" level=info', "info"),
        ('t=2030-01-02 lvl=eror msg="failed"', "error"),
        ('level="warn" msg=slow', "warning"),
        ("I0102 03:04:05.678901 1 main.go:3] ERROR: retrying", "info"),
        ("F0102 03:04:05.678901 1 main.go:3] no flags", "error"),
        ("<30>Jan  2 03:04:05 web app: error: none of your business", "info"),
        ("<27>Jan  2 03:04:05 web app: gone", "error"),
        ("Jan  2 03:04:05 web daemon.info app: failed over", "info"),
        ("2030.01.02 03:04:05 LOG3[5]: gone", "error"),
        ("[Wed Jan 02 03:04:05 2030] [ssl:warn] [pid 7] AH01906: failed", "warning"),
        ("2030/01/02 03:04:05 [error] 7#7: gone", "error"),
        ("[03:04:05 INF] Failed to find artwork", "info"),
        ("2030-01-02T03:04:05Z|00003|stream_ssl|WARN|SSL_read: error: gone", "warning"),
        ("2030-01-02T03:04:05Z\tinfo\tsetup\tcannot wait", "info"),
        ("2030-01-02 03:04:05.678 UTC [7] LOG:  could not receive data", "info"),
        ("2030-01-02 03:04:05.678901 I | embed: rejected (error: EOF)", "info"),
        ("1:M 02 Jan 2030 03:04:05.678 * Failed over", "info"),
        ("2030-01-02T03:04:05Z E! [outputs] gone", "error"),
        ("fail: Microsoft.AspNetCore[13]", "error"),
        ("2030/01/02 03:04:05 Error opening the log", "error"),
        ("pg_dump: error: server version mismatch", "error"),
        ('{"log":{"level":"info"},"message":"failed over"}', "info"),
        ("[2030-01-02 03:04:05] production.INFO: failed over", "info"),
        ("failed to load user info: 500", ""),
        ("GET /error 200", ""),
        ("error count 0", ""),
    ],
)
def test_the_log_level_is_parsed_from_its_field_and_not_from_the_message(text, level):
    assert lines.parse_level(text) == level


@pytest.mark.parametrize(
    "text",
    [
        "scrub done: 0 corrupt blocks",
        "poll finished, error count 0",
        "sync: errors=0 failed=0 copied=12",
        "finished without error",
        "failed checks: 0, passed: 12",
        "Exception occurred during processing of request from ('10.42.0.1', 51234)",
        '{"msg":"done","error":""}',
        '{"level":30,"msg":"long poll timed out, polling again"}',
        'level=info msg="dial tcp 192.0.2.1:25: connection refused"',
        "serving /var/log/error.log",
        'ERR Error while Peeking first byte error="read tcp 10.42.0.8:8443->10.42.0.1:28318: i/o timeout"',
        "Socket error on client <unknown>, disconnecting.",
        "jsonrpc|ERR|ssl:10.42.0.1:43980: receive error: Input/output error",
        "error: Failed password for root from 192.0.2.7",
        '[error] 7#7: open() "/srv/x" failed (2: No such file or directory), client: 192.0.2.7',
        "[7] FATAL:  connection to client lost",
        'level=error msg="query failed" err="Get \\"http://loki/query\\": context canceled"',
    ],
)
def test_a_harmless_line_with_error_words_is_not_an_error(text):
    assert not lines.is_error(text)


@pytest.mark.parametrize(
    ("text", "rule"),
    [
        ('{"level":50,"msg":"queue is gone"}', None),
        ("ERROR sync failed: connection refused", CANNOT_CONNECT),
        ("ERROR sync from 10.0.0.7 failed: connection refused", CANNOT_CONNECT),
        ('ERROR cannot connect to database: FATAL: role "app" does not exist', None),
        ("FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp']", None),
        ("Error: Cannot find module 'express'", None),
        ("error: 0 of 3 uploads were written", None),
        ("ERROR replication from 10.0.0.7:5432: password authentication failed", CREDENTIALS_REFUSED),
        ("ERROR no token for client grafana: invalid_client", CREDENTIALS_REFUSED),
        ("worker 0 failed to start", None),
        ("http: panic serving 10.42.0.1:41722: runtime error: nil pointer dereference", None),
        ("error: Post https://login/token: EOF", None),
        ("error: read udp 10.42.0.7:41722->10.96.0.10:53: i/o timeout", CANNOT_CONNECT),
        ('level=error err="database is locked" remote_addr=192.0.2.7', DATA_UNUSABLE),
        ("[error] connect() failed (111: Connection refused), client: 192.0.2.7", CANNOT_CONNECT),
    ],
)
def test_an_error_line_matches_a_rule_only_if_its_cause_is_unambiguous(text, rule):
    assert (lines.is_error(text), lines.match_rule(text)) == (True, rule)


JAVA = """\
2030-01-02 03:04:05 ERROR 1 --- [main] o.s.boot.SpringApplication : Application run failed
org.springframework.beans.factory.BeanCreationException: Error creating bean with name 'dataSource'
\tat org.springframework.beans.Factory.create(Factory.java:12)
Caused by: org.hibernate.exception.GenericJDBCException: Unable to open a connection
\tat com.zaxxer.hikari.pool.HikariPool.checkFailFast(HikariPool.java:554) ~[HikariCP.jar!/:na]
Caused by: java.sql.SQLException: Access denied for user 'shop'@'10.42.0.7' (using password: YES)
\tat com.zaxxer.hikari.pool.HikariPool.checkFailFast(HikariPool.java:554) ~[HikariCP.jar!/:na]
\t... 19 common frames omitted
2030-01-02 03:04:06  INFO 1 --- [main] Listener : Error starting ApplicationContext. Run it with 'debug'."""
PYTHON = """\
Traceback (most recent call last):
  File "/app/db.py", line 3, in connect
    raise ConnectionError("fatal")
ConnectionRefusedError: [Errno 111] Connection refused

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "/app/main.py", line 9, in <module>
    fail(error)
    ^^^^^^^^^^^
app.StartupError: giving up"""
GO = """\
panic: open /data/db: permission denied

goroutine 1 [running]:
main.(*Server).failOnError({0x1, 0x2})
\t/src/errors/fatal.go:12 +0x1d
exit status 2"""
EARLIER = "Caused by: java.io.IOException: optional\n" + "INFO starting\n" * 20 + "ERROR port 80 is in use"
ADVICE = "[ERROR] Data folder '/data' doesn't exist.\n[ERROR] Create the data folder and try again."


@pytest.mark.parametrize(
    ("log", "beginning", "rule"),
    [
        (JAVA, "Caused by: java.sql.SQLException: Access denied", CREDENTIALS_REFUSED),
        (PYTHON, "ConnectionRefusedError", CANNOT_CONNECT),
        (GO, "panic: open /data/db", PERMISSION_DENIED),
        (EARLIER, "ERROR port 80", None),
        (ADVICE, "[ERROR] Data folder", None),
        ("ERROR connection refused\nFATAL the key `port` is unknown\nbye", "FATAL the key", None),
        (json.dumps({"level": "info", "msg": "connection refused"}), '{"level": "info"', None),
        ("", "", None),
    ],
    ids=["Java", "Python", "Go", "an earlier trace", "advice", "fatal", "only information", "empty"],
)
def test_the_key_line_of_a_crash_log_is_found_and_classified(log, beginning, rule):
    line = crashes.find_key_line(log)
    assert (line[: len(beginning)], crashes.classify_failure_line(line)) == (beginning, rule)


@pytest.mark.parametrize(
    ("log", "telling"),
    [
        (
            (
                "httpd: unrecognized option '--fast'\nBusyBox v1.35.0 multi-call binary.\n\nUsage: httpd [-f]\n"
                "or httpd -d STRING\n\n\t-f\t\tRun in foreground\n\t-d STRING\tURL decode STRING"
            ),
            "httpd: unrecognized option '--fast'",
        ),
        (
            "flag provided but not defined: -fast\nUsage of app:\n  -url string\n    \tthe address, required",
            "flag provided but not defined: -fast",
        ),
        ("usage: app [-h]\n           [--port PORT]\napp: error: no port", "app: error: no port"),
        ("Usage: app FILE", "Usage: app FILE"),
        ("started with --fast\nbye", "bye"),
    ],
)
def test_usage_text_is_skipped_when_finding_the_key_line(log, telling):
    assert crashes.find_key_line(log) == telling
