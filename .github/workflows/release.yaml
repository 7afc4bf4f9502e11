# On a tag such as v0.2.0: builds and checks the wheel, saves the lab's cache, and drafts a release with both.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  wheel:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - name: Make the environment
        run: ./setup.sh python3 .venv python
      - name: Build the source distribution, and the wheel from it
        run: .venv/bin/uv build --no-build-isolation --python=.venv/bin/python
      - name: Check it as a new user would
        run: |
          python3 -m venv "$RUNNER_TEMP/user"
          "$RUNNER_TEMP/user/bin/pip" install --quiet dist/*.whl
          wanted="clusterspec ${GITHUB_REF_NAME#v}+$(git rev-parse --short=10 HEAD)"
          grep -qxF "## ${GITHUB_REF_NAME#v}" CHANGELOG.md || { echo "CHANGELOG.md lacks this version"; exit 1; }
          cd "$RUNNER_TEMP"
          diff <(echo "$wanted") <(user/bin/clusterspec --version)
          status=0
          user/bin/clusterspec check --snapshot example || status=$?
          test "$status" = 1
          test -s reports/out/example/index.html
      - uses: actions/upload-artifact@v4
        with: {name: wheel, path: dist/, if-no-files-found: error}
  cache:
    needs: wheel
    runs-on: ubuntu-24.04 # the lab needs 8 GiB of memory, which the runners of private repositories may lack
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - name: Build the lab's programs
        run: sudo make artifacts
      - name: Save them, with their hash
        run: |
          mkdir dist
          cd dist
          sudo ../.venv/bin/clusterspec lab cache --save lab-cache.tar.gz | tee lab-cache.tar.gz.sha256
          sudo chown "$USER" lab-cache.tar.gz
          sha256sum --check lab-cache.tar.gz.sha256
      - uses: actions/upload-artifact@v4
        with: {name: cache, path: dist/, if-no-files-found: error, compression-level: 0}
  release:
    needs: [wheel, cache]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: {path: dist, merge-multiple: true}
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          read -r hash file <dist/lab-cache.tar.gz.sha256
          gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "$GITHUB_REF_NAME" --notes \
            "Read CHANGELOG.md before you update. To spare the lab's compilation: \`clusterspec lab cache --restore $file --sha256 $hash\`"
