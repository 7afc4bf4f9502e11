"""The rules on the recorded corpus. `make corpus VERBOSE=1` prints each miss and each alarm."""

from bench.corpus import figures, recording

EXPLAINED_SHARE = 0.80
FEWEST_INCIDENTS = 288
PROGRAMS_FOR_A_WARNING = 10
FEWEST_PROGRAMS = 20


def test_healthy_programs_raise_no_problem_and_few_warnings():
    measured = figures.measure((), recording.files(recording.HEALTHY))
    said = "\n".join(figures.details(measured))
    warnings = measured.list_alarms(problems=False)
    assert len(measured.programs) >= FEWEST_PROGRAMS
    assert not measured.list_alarms(problems=True), said
    assert len(warnings) * PROGRAMS_FOR_A_WARNING <= len(measured.programs), said


def test_most_recorded_incidents_are_traced_to_their_cause():
    measured = figures.measure(recording.files(recording.INCIDENTS), ())
    counted = [result.incident.name for result in measured.results]
    assert len(set(counted)) == len(counted) >= FEWEST_INCIDENTS
    assert measured.explained() >= EXPLAINED_SHARE * len(counted), "\n".join(figures.totals(measured))
