# Checks the cluster's repository against the architecture decisions, on GitHub. Copy it there as
# .github/workflows/decisions.yaml, and set the repository's variable CLUSTERSPEC. docs/verify/decisions.md has the options.
name: architecture decisions
on: [push, pull_request]
permissions:
  actions: read # to upload SARIF in a private repository
  contents: read
  security-events: write # to upload SARIF
jobs:
  decisions:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0} # --against needs the commit at which a pull request left its base
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - name: Install clusterspec
        id: install
        env:
          CLUSTERSPEC: ${{ vars.CLUSTERSPEC }}
        run: |
          : "${CLUSTERSPEC:?set this variable of the repository to where clusterspec is: git+URL@COMMIT, or a wheel}"
          python3 -I -m venv "$RUNNER_TEMP/clusterspec"
          "$RUNNER_TEMP/clusterspec/bin/pip" install --quiet "clusterspec[repository] @ $CLUSTERSPEC"
      # A pull request is checked for new findings and destructive changes; a push checks the whole repository.
      - name: Check the decisions
        env:
          BASE: ${{ github.base_ref }}
          CLUSTERSPEC_DOWNLOAD_PROGRAMS: "1" # kustomize and helm, if the runner lacks them
        run: |
          "$RUNNER_TEMP/clusterspec/bin/clusterspec" decisions --annotations=github --sarif="$RUNNER_TEMP/decisions.sarif" \
            ${BASE:+"--against=origin/$BASE"}
      # A private repository takes SARIF only with GitHub Code Security: if it has that, set CODE_SCANNING to true.
      - uses: github/codeql-action/upload-sarif@v4
        if: >-
          ${{ !cancelled() && steps.install.outcome == 'success'
          && (github.event.repository.visibility == 'public' || vars.CODE_SCANNING == 'true') }}
        with: {sarif_file: "${{ runner.temp }}/decisions.sarif", category: clusterspec}
