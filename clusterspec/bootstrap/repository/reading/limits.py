"""Resource limits for parsing and rendering a GitOps repository.

A file that exceeds a limit is skipped and reported as unreadable.
"""

MIB = 2**20
MAX_MANIFEST_BYTES = 16 * MIB
"""Maximum bytes in a YAML file or any render input. Large operator bundles fit."""
MAX_SOURCE_BYTES = MIB
"""Maximum bytes in a Terraform file, script or Markdown document."""
MAX_RENDER_BYTES = 64 * MIB
"""Maximum bytes of output from one render."""
MAX_DEPTH = 100
"""Maximum nesting depth in YAML, HCL and variable substitutions."""
MAX_VALUES = 1_000_000
"""Maximum number of values in a YAML file."""
MAX_ALIASED_VALUES = 100_000
"""Maximum number of values that the aliases in a YAML file expand to."""
MAX_STEPS = 200_000
"""Maximum number of expressions evaluated per Terraform file."""
PARSE_SECONDS = 5
"""CPU time limit for parsing a Terraform file or script."""
SMALL_SOURCE_BYTES = 16 * 1024
"""Files up to this many bytes always parse within the time limit."""
RULE_SECONDS = 60
"""CPU time limit for evaluating one rule."""
RENDER_SECONDS = 600
"""Wall-clock limit for a render, generous enough for a busy machine."""
RENDER_CPU_SECONDS = 60
"""CPU time limit for a render."""
RENDER_MEMORY = 2048 * MIB
"""Memory limit for a render, in bytes."""


class LimitExceeded(ValueError):
    """A file exceeds a limit. The message says which."""
