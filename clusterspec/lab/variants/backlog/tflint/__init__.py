"""Adds the Terraform linter TFLint, with its rules about providers, to the lab's repository."""
