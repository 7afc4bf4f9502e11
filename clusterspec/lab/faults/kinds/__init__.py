"""Fault kinds: reusable injection mechanisms, configured through their dataclass fields.

`faults.kinds.base` describes the methods that a kind implements. An `on` field is a host selector such as
"first worker" (see `faults.hosts`). Names in braces, such as "{cluster.domain}", are placeholders (see
`faults.placeholders`).
"""
