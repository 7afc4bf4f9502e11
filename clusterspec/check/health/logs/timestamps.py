"""Parses the timestamps that applications log, for support bundles and dumps without kubelet timestamps."""

import re
from calendar import isleap
from contextlib import suppress
from datetime import UTC, datetime, timedelta

_MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
_MONTH_NAME = f"(?P<month>{'|'.join(_MONTHS)})"
_CLOCK = r"(?P<hour>\d?\d):(?P<minute>\d\d):(?P<second>\d\d)(?:[.,](?P<fraction>\d+))?"
_ZONE = r"(?: ?(?P<zone>Z|UTC|GMT|[+-]\d\d:?\d\d)\b)?"
_TIMESTAMP_PATTERNS = (
    # 2030-01-02T03:04:05.678Z    2030/01/02 03:04:05
    re.compile(rf"(?P<year>\d{{4}})[-/.](?P<month>\d\d)[-/.](?P<day>\d\d)(?:T| +| - ){_CLOCK}{_ZONE}"),
    # 02/Jan/2030:03:04:05 +0000    02 Jan 2030 03:04:05.678
    re.compile(rf"(?P<day>\d\d)[/ -]{_MONTH_NAME}[/ -](?P<year>\d{{4}})[: ]{_CLOCK}{_ZONE}"),
    # Jan  2 03:04:05    Wed Jan 02 03:04:05.678901 2030
    re.compile(rf"\b{_MONTH_NAME} +(?P<day>\d?\d) {_CLOCK}(?: (?P<year>\d{{4}})\b)?"),
    # klog: E0102 03:04:05.678901
    re.compile(rf"^[IWEF](?P<month>\d\d)(?P<day>\d\d) {_CLOCK}"),
)
# 1893553445: …    [1893553445] …    1893553445678, in a field
_EPOCH = re.compile(r"\[?(\d{10})(?:\.\d+|\d{3}|\d{6}|\d{9})?(?!\d)")
# "time":"2030-01-02T03:04:05Z"    ts=1893553445.678    "t":{"$date":"…"}
_FIELD = re.compile(r'(?:"(?:@?timestamp|time|ts|@?t|\$date|asctime)": ?|(?<!\S)(?:time|ts|t)=)"?(?=\d)')
_HEADER_CHARACTERS = 70
_MAX_FUTURE_OFFSET = timedelta(days=31)
"""How far a log line may postdate a dump, whose time is only estimated from its newest object."""


def parse_timestamp(text: str, near: datetime) -> tuple[datetime, bool] | None:
    """Return a line's time and whether it includes a time zone; None if the line has no timestamp.

    The default zone is UTC. `near` is the approximate time of the log, used to infer a missing year.
    """
    field = _FIELD.search(text)
    if not field and text.startswith("{"):
        return None
    header = text[field.end() if field else 0 :][:_HEADER_CHARACTERS]
    if epoch := _EPOCH.match(header):
        return datetime.fromtimestamp(int(epoch[1]), UTC), True
    match = min(
        filter(None, (form.search(header) for form in _TIMESTAMP_PATTERNS)),
        key=re.Match[str].start,
        default=None,
    )
    with suppress(ValueError, OverflowError):
        return _build_datetime(match.groupdict(), near) if match else None
    return None


def _build_datetime(fields: dict[str, str | None], near: datetime) -> tuple[datetime, bool]:
    month, zone = fields["month"] or "", fields.get("zone")
    month_number = _MONTHS.index(month) + 1 if month in _MONTHS else int(month)
    day, hour, minute, second = (int(fields[name] or 0) for name in ("day", "hour", "minute", "second"))
    year = int(fields.get("year") or _infer_year(month_number, day, until=near + _MAX_FUTURE_OFFSET))
    at = datetime(year, month_number, day, hour, minute, second, tzinfo=UTC)
    at += timedelta(seconds=float(f"0.{fields['fraction'] or 0}"))
    if zone and zone[0] in "+-":
        at -= int(f"{zone[0]}1") * timedelta(hours=int(zone[1:3]), minutes=int(zone[-2:]))
    return at, zone is not None


def _infer_year(month: int, day: int, *, until: datetime) -> int:
    year = until.year - ((month, day) > (until.month, until.day))
    while (month, day) == (2, 29) and not isleap(year):
        year -= 1
    return year
