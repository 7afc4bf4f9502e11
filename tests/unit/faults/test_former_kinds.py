"""A user's kind of fault works with the former names of its methods."""

from clusterspec.faults.kinds.base import Change, FaultKind


def test_fault_kind_that_defines_the_former_method_names_still_works():
    state = {"": "whole"}

    class Broken(FaultKind):
        def _look(self, _target, at):
            return state[at]

        def _harm(self, _target, at, _was):
            state[at] = "broken"

        def _undo(self, _target, at, was):
            state[at] = was

        def _undone(self, _target, at, was):
            return state[at] == was

    kind = Broken()
    memo = kind.before(None)
    kind.inject(None, memo)
    assert not kind.reverted(None, memo)
    kind.revert(None, memo)
    assert state == {"": "whole"}


def test_fault_kind_can_extend_a_method_by_its_former_name():
    written = []

    class Doubled(Change):
        def _read(self, _target, _at):
            return 1

        def _alter(self, _target, _at, was):
            return 2 * was

        def _write(self, _target, _at, value):
            written.append(value)

        def _harm(self, target, at, was):
            super()._harm(target, at, was)
            written.append("extended")

    kind = Doubled()
    kind.inject(None, kind.before(None))
    assert written == [2, "extended"]
