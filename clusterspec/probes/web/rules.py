"""HTTP rules that several modules share."""

from clusterspec.core.findings.rule import Rule

UNANSWERED = Rule(
    "NoAnswer",
    summary="A server does not respond to a request, or returns a server error.",
    remediation="Check the logs of the server and of its proxy.",
    failing="The Prometheus pod is Ready, but its port refuses connections.",
    harmless="The server responds but denies the request.",
)
