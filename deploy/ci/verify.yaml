# Verifies each push to the branch that the cluster applies, on GitHub, Forgejo or Gitea. Copy it into the cluster's
# repository, below .github/workflows, .forgejo/workflows or .gitea/workflows. Set the variable CLUSTERSPEC, and the secret
# KUBECONFIG to the content of a kubeconfig that may only read. Green needs `get` on the Secrets that workloads refer to;
# to do without that, set the variable CLUSTERSPEC_SECRETS to `names`. docs/verify/verify.md has the options.
name: verify
on:
  push:
    branches: [main]
# One at a time: each verification is compared with the one before.
concurrency: verify
permissions:
  contents: read
  statuses: write
jobs:
  verify:
    runs-on: self-hosted # a runner that reaches the API server, with git, Node.js and Python 3.15 with venv
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: {fetch-depth: 0} # the history names the commit of a finding
      - name: Install clusterspec
        id: install
        env:
          CLUSTERSPEC: ${{ vars.CLUSTERSPEC }}
        run: |
          : "${CLUSTERSPEC:?set this variable of the repository to where clusterspec is: git+URL@COMMIT, or a wheel}"
          python3 -I -m venv "$RUNNER_TEMP/clusterspec"
          "$RUNNER_TEMP/clusterspec/bin/pip" install --quiet "clusterspec @ $CLUSTERSPEC"
      # The saved runs name the cluster's objects, and a pull request can read a cache. For a public repository, they
      # therefore stay on the runner, which must keep its tool cache: without an earlier run, the verdict is unknown.
      - uses: actions/cache/restore@v5
        if: github.event.repository.private
        with:
          path: ${{ runner.tool_cache }}/clusterspec-runs/${{ github.repository }}
          key: verify-${{ github.run_id }}
          restore-keys: verify-
      - name: Verify the commit
        shell: bash
        env:
          CLUSTERSPEC_FORGE_TOKEN: ${{ github.token }}
          KUBECONFIG_CONTENT: ${{ secrets.KUBECONFIG }}
          SECRETS: ${{ vars.CLUSTERSPEC_SECRETS }}
          RUNS: ${{ runner.tool_cache }}/clusterspec-runs/${{ github.repository }}
        run: |
          "$RUNNER_TEMP/clusterspec/bin/clusterspec" verify --revision="$GITHUB_SHA" --commit-status \
            --kubeconfig=<(printenv KUBECONFIG_CONTENT) --run-dir="$RUNS" --secrets="${SECRETS:-referenced}"
      - uses: actions/cache/save@v5
        if: always() && github.event.repository.private
        with:
          path: ${{ runner.tool_cache }}/clusterspec-runs/${{ github.repository }}
          key: verify-${{ github.run_id }}-${{ github.run_attempt }}
