"""Backward compatibility for programs written against an earlier release.

``former.toml`` lists every former name, `table` parses it, and `imports` resolves the names on import. The other
modules hold code that only such programs call. The rest of clusterspec uses only the current names.
"""
