"""A duration means the same wherever it is written."""

import argparse

import pytest

from clusterspec.cli import parsing
from clusterspec.core import durations


@pytest.mark.parametrize(
    ("written", "seconds"), [("7d", 604800), ("1w1d", 691200), ("1h0m0.5s", 3600.5), ("5ms", 0.005)]
)
def test_duration_parses_the_same_in_files_options_and_objects(written, seconds):
    assert (
        durations.parse(written)
        == parsing.parse_seconds(written)
        == durations.extract_seconds(written)
        == seconds
    )


@pytest.mark.parametrize("written", ["", "90", "1M", "1y", "1h30", "-1s", "1 day", "9" * 30 + "h"])
def test_option_rejects_an_invalid_duration(written):
    with pytest.raises(argparse.ArgumentTypeError):
        parsing.parse_seconds(written)


def test_go_duration_rejects_days_and_non_strings():
    assert [*map(durations.parse_go, ("24h", "1d", 24, None))] == [86400, None, None, None]


@pytest.mark.parametrize(
    ("said", "days"), [("15d or 512MiB", 15), ("512MB", 0), ("1y", 365), ("2M", 62), ("", 0), (None, 0)]
)
def test_duration_is_extracted_from_product_settings_text(said, days):
    assert durations.extract_timedelta(said).days == days
