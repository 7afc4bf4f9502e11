# Builds the lab and runs the whole specification on it, on GitHub, Forgejo or Gitea: copy it to .github/workflows,
# .forgejo/workflows or .gitea/workflows of a fork of this repository.
# The runner has Linux, Python 3.15 and 8 GiB of memory, and runs its jobs as root, without a container. It keeps
# the compiled components in ~/.cache/clusterspec, so that only its first run takes a quarter of an hour longer.
name: lab
on:
  push: {branches: [main]}
  schedule: [{cron: "0 1 * * *"}]
  workflow_dispatch:
concurrency: lab # only one lab fits on a machine
jobs:
  lab:
    runs-on: [self-hosted, debian-12]
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - name: Build the components
        run: make artifacts
      - name: Run the specification
        run: .venv/bin/python -m clusterspec.nightly --inventory=inventories/lab.toml --profile=all --run-dir="$RUNNER_TEMP/runs"
      - uses: actions/upload-artifact@v6 # on Forgejo https://code.forgejo.org/forgejo/upload-artifact@v4, on Gitea @v3
        if: always()
        with: {name: report, path: "${{ runner.temp }}/runs/index.html"}
