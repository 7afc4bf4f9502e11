# Checks the cluster's repository against the architecture decisions, on Forgejo or Gitea. Copy it there as
# .forgejo/workflows/decisions.yaml or .gitea/workflows/decisions.yaml, and set the repository's variable CLUSTERSPEC.
# Neither displays SARIF: the log has each finding with its file and line, and the file is kept for editors.
name: architecture decisions
on: [push, pull_request]
jobs:
  decisions:
    runs-on: docker # the label of your runner; its image needs git, Node.js and Python 3.15 with venv
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0} # --against needs the commit at which a pull request left its base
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
      - uses: https://code.forgejo.org/forgejo/upload-artifact@v4 # on Gitea: actions/upload-artifact@v3
        if: always()
        with: {name: decisions, path: "${{ runner.temp }}/decisions.sarif"}
