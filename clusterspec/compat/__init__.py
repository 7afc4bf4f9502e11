"""All that keeps programs working which were written for an earlier release.

``former.toml`` lists every former name, `table` reads it, and `imports` serves it. The other modules hold the code
that only such programs call. Living code uses the present names alone.
"""
