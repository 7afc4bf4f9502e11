"""The lab as `platform/bootstrap.sh` and its Terraform layers see it."""
