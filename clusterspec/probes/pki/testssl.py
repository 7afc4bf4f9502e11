"""Scan a website's TLS configuration from a vantage point with testssl.sh (3.0, https://testssl.sh)."""

from dataclasses import dataclass
lazy from pathlib import Path

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import require_object_list
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.pki import authorities
lazy from clusterspec.probes.vantage import Vantage

SEVERITIES = ("DEBUG", "INFO", "WARN", "OK", "LOW", "MEDIUM", "HIGH", "CRITICAL", "FATAL")
"""Severities in ascending order. WARN means that the check could not run."""
TIMEOUT_SECONDS = 480.0
"""A scan takes a minute on an idle machine, and several on a busy one."""

# The script may run on another machine, so it reads the CA certificates from stdin and prints the report to stdout.
_SCRIPT = """
folder=$(mktemp -d) || exit 2
trap 'rm -rf "$folder"' EXIT
cat >"$folder/roots.pem"
[ -s "$folder/roots.pem" ] && set -- "$@" --add-ca "$folder/roots.pem"
host=$1 address=$2; shift 2
testssl --quiet --color 0 --warnings batch --nodns none --ip "$address" --connect-timeout 10 \\
  --openssl-timeout 10 --ids-friendly --jsonfile "$folder/out.json" -p -s -f -S -P -U "$@" "$host:443" \\
  >"$folder/log" 2>&1 </dev/null
cat "$folder/out.json" || { tail -n 5 "$folder/log" >&2; exit 2; }
"""


@dataclass(frozen=True, slots=True)
class Result:
    """The result of one testssl.sh check. `id` names the check, and `severity` is one of `SEVERITIES`."""

    id: str
    severity: str
    finding: str

    @property
    def check(self) -> str:
        """The check's ID without the number of the certificate."""
        return self.id.partition(" ")[0]

    @property
    def rank(self) -> int:
        """The index of its severity; an unknown one ranks highest."""
        return SEVERITIES.index(self.severity) if self.severity in SEVERITIES else len(SEVERITIES)

    def __str__(self) -> str:
        return f"{self.severity} {self.id}: {self.finding}"


@dataclass(frozen=True, slots=True)
class Report:
    """All findings, in testssl.sh's order."""

    findings: tuple[Result, ...]

    def of(self, check: str) -> str:
        """Return the result of a check; "" if there is none."""
        return next((entry.finding for entry in self.findings if entry.check == check), "")

    def of_severity(self, severity: str) -> tuple[Result, ...]:
        """Return the findings of this severity or above."""
        return tuple(entry for entry in self.findings if entry.rank >= SEVERITIES.index(severity))

    def __str__(self) -> str:
        weaknesses = "; ".join(map(str, self.of_severity("LOW")))
        return f"{len(self.findings)} findings; {weaknesses or 'none has severity LOW or higher'}"


def scan(
    vantage: Vantage, host: str, address: str, roots: Path | None = None, *, timeout: float = TIMEOUT_SECONDS
) -> Report:
    """Scan port 443 of an address for a host.

    `roots` is a PEM file of CAs to trust besides the public ones. The default is the private CAs already trusted.

    Raises:
        CannotObserve: the program is missing, timed out, or had no result.

    """
    what = f"the TLS configuration of {host} with testssl.sh"
    trusted = authorities.read_extra_cas(roots)
    process = vantage.run(("sh", "-c", _SCRIPT, "sh", host, address), timeout=timeout, stdin=trusted)
    report = parse(process.stdout)
    if not report.findings or process.returncode:
        raise CannotObserve(what, vantage.name, process.stderr.strip() or f"{len(report.findings)} findings")
    problems = [entry for entry in report.findings if entry.id == "scanProblem" or entry.severity == "FATAL"]
    if problems:
        raise CannotObserve(what, vantage.name, "; ".join(map(str, problems)))
    return report


def parse(text: str) -> Report:
    """Parse testssl.sh's flat JSON. Any other text gives an empty report."""
    try:
        lines = require_object_list(load_json(text))
    except ValueError:
        return Report(())
    return Report(
        tuple(Result(str(entry["id"]), str(entry["severity"]), str(entry["finding"])) for entry in lines)
    )
