# Runs the README's two commands and the static checks, each in a fresh clone. `.ci/run` is the complete check.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: make test PYTHON=python
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - name: Check style, types and the layers of packages
        run: make lint PYTHON=python
  quickstart:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Free disk space # GitHub guarantees only 14 GB
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: sudo make quickstart PYTHON="$(command -v python)"
      - name: Make root's report readable for the upload
        if: ${{ !cancelled() }}
        run: if [ -d reports/out ]; then sudo chown -R "$USER" reports/out; fi
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with: {name: report, path: reports/out/, retention-days: 7}
