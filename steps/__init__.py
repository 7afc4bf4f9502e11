"""What the sentences of `features/` mean: one module a feature, and one or two lines over a probe a sentence.

PYTEST_DONT_REWRITE: it has no assertion, and the catalogue of rules may import it before pytest runs.
"""

from clusterspec.compat import imports

imports.serve(__name__, "steps")
