# Deploys the applications that a pull request changes to an empty cluster, on a hosted runner and without secrets. A
# manual run deploys those of the inventory. Copy this file to the cluster's repository
# as .github/workflows/bootstrap.yaml, and set the repository's variable CLUSTERSPEC. See docs/throwaway.md.
name: bootstrap
on: [pull_request, workflow_dispatch]
permissions:
  contents: read
concurrency:
  group: bootstrap-${{ github.ref }}
  cancel-in-progress: true
env:
  SUITE: . # the folder with inventory.toml and conftest.py
jobs:
  bootstrap:
    runs-on: ubuntu-latest # has Docker, kind, kubectl and Chromium
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, submodules: true, fetch-depth: 0}
      - uses: actions/setup-python@v6
        with: {python-version: "3.12"}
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
      - name: Bootstrap a throwaway cluster
        working-directory: ${{ env.SUITE }}
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        # Status 5 means that no application that can run has changed.
        run: >-
          pytest -m bootstrap --target=throwaway ${BASE:+"--changed-since=$BASE"} --run-dir="$RUNNER_TEMP/runs"
          || [ $? = 5 ]
      - uses: actions/upload-artifact@v6
        if: always()
        with: {name: bootstrap-report, path: "${{ runner.temp }}/runs/index.html", if-no-files-found: ignore}
