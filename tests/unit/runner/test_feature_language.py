"""The advice for a feature file whose keywords are not English."""

import pytest

from clusterspec.journeys.features.gherkin import suggest_language

GERMAN = "Funktionalität: Tee\n  Beispiel: Heiß\n    Dann it is hot\n"


@pytest.mark.parametrize(
    ("source", "language"),
    [
        (GERMAN, "de"),
        (f"@conformance\n# language: de\n{GERMAN}", "de"),
        ("Fonctionnalité: Thé\n  Scénario: Chaud\n    Alors it is hot\n", "fr"),
        ("機能: 茶\n  シナリオ: 熱い\n    ならばit is hot\n", "ja"),
        (f"# A comment\n# language: de\n{GERMAN}", ""),
        ("Feature: Tea\n  Scenario: Hot\n    Then it is hot\n  Dann\n", ""),
        ("Featur: Tea\n  Scenario: Hot\n", ""),  # codespell:ignore
        ("A kettle is hot\nI like it\n", ""),
    ],
)
def test_language_is_suggested_only_if_its_keywords_fit_better(source, language):
    advice = suggest_language(source)
    assert f"“# language: {language}”" in advice if language else not advice
