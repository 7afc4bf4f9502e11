"""Recognizes the clients that wrote an object by the names in its `managedFields`."""

import re

INTERACTIVE_TOOLS = re.compile(r"helm(\.exe)?|(kubectl|k9s|Lens|Mozilla|curl)\b.*")
"""The field manager names of interactive tools.

Terraform, Pulumi and their providers are excluded: they are declarative and run again in a rebuild.
"""
BOOTSTRAP_TOOLS = re.compile(r"bootstrap|flux|HashiCorp|Terraform|(terraform|pulumi)-.+")
"""The field manager names of the lab's bootstrap, of `flux bootstrap`, and of Terraform and Pulumi."""
