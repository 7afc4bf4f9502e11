# Tests a Flux or Argo CD repository on a throwaway cluster, on a hosted runner and without secrets:
#   - A pull request: the applications that it changes are deployed from its base and upgraded. New ones are deployed
#     from nothing. The job's summary lists each with both versions and the result.
#   - Every week, and on demand: all applications of the inventory are deployed from nothing.
#
# 1. Copy this file to the cluster's repository as .github/workflows/bootstrap.yaml.
# 2. Run `clusterspec init --repository=. FOLDER` with a folder that is not deployed, commit it, and name it in SUITE.
# 3. clusterspec is not on PyPI. Set the repository's variable CLUSTERSPEC (Settings > Secrets and variables > Actions)
#    to `git+URL@COMMIT`, or to the URL or the path in the repository of a wheel from `pip wheel --no-deps .`.
#
# See docs/verify/upgrades.md.
name: bootstrap
on:
  pull_request:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: bootstrap-${{ github.ref }}
  cancel-in-progress: true
env:
  SUITE: . # the folder with inventory.toml and conftest.py
  CLUSTERSPEC_DOWNLOAD_PROGRAMS: "1" # kustomize and helm, if the runner lacks them
jobs:
  bootstrap:
    runs-on: ubuntu-latest # has Docker, kind, kubectl, Kustomize, Helm and Chromium
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, submodules: true, fetch-depth: 0}
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - name: Install clusterspec
        env:
          CLUSTERSPEC: ${{ vars.CLUSTERSPEC }}
        run: |
          : "${CLUSTERSPEC:?set this variable of the repository to where clusterspec is: git+URL@COMMIT, or a wheel}"
          [ ! -e "$CLUSTERSPEC" ] || CLUSTERSPEC="file://$(realpath "$CLUSTERSPEC")"
          python3 -I -m venv "$RUNNER_TEMP/clusterspec"
          "$RUNNER_TEMP/clusterspec/bin/pip" install --quiet "clusterspec[repository,browser] @ $CLUSTERSPEC"
          echo "$RUNNER_TEMP/clusterspec/bin" >>"$GITHUB_PATH"
      - name: Look for deadlocks in the files
        # Status 2 means that some input, such as a remote manifest, was not read. The cluster will read it.
        run: >-
          clusterspec decisions --annotations=github --only bootstrap-has-no-deadlock --only dependencies-lead-somewhere
          --only secrets-are-decrypted || [ $? = 2 ]
      # Chromium needs certutil to trust the test CA.
      - run: sudo apt-get update -qq && sudo apt-get install -qq libnss3-tools
      - name: Upgrade the applications that the pull request changes
        if: github.event_name == 'pull_request'
        working-directory: ${{ env.SUITE }}
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        # Status 5 means that nothing deployed has changed. A change that cannot be tested gives 2.
        run: pytest -m bootstrap --target=throwaway --upgrade-from="$BASE" --run-dir="$RUNNER_TEMP/runs" || [ $? = 5 ]
      - name: Bootstrap the cluster from nothing
        if: github.event_name != 'pull_request'
        working-directory: ${{ env.SUITE }}
        run: pytest -m bootstrap --target=throwaway --run-dir="$RUNNER_TEMP/runs"
      - uses: actions/upload-artifact@v6
        if: always()
        with: {name: bootstrap-report, path: "${{ runner.temp }}/runs/index.html", if-no-files-found: ignore}
