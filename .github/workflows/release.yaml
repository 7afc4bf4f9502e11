# On a tag such as v0.5.0: builds and checks the wheel, saves the lab's cache, and drafts a release with both.
# It also publishes the image for amd64 and arm64 as ghcr.io/OWNER/REPOSITORY:0.5.0.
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
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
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
      - uses: actions/upload-artifact@v6
        with: {name: wheel, path: dist/, if-no-files-found: error}
  cache:
    needs: wheel
    runs-on: ubuntu-24.04 # the lab needs 8 GiB of memory, which the runners of private repositories may lack
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - name: Free disk space # GitHub guarantees only 14 GB
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL
      - name: Build the lab's programs
        run: sudo make artifacts PYTHON="$(command -v python)"
      - name: Save them, with their hash
        run: |
          mkdir dist
          cd dist
          sudo ../.venv/bin/clusterspec lab cache --save lab-cache.tar.gz | tee lab-cache.tar.gz.sha256
          sudo chown "$USER" lab-cache.tar.gz
          sha256sum --check lab-cache.tar.gz.sha256
      - uses: actions/upload-artifact@v6
        with: {name: cache, path: dist/, if-no-files-found: error, compression-level: 0}
  image:
    needs: [wheel, cache] # an image cannot be a draft, so it is published last
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      packages: write
    outputs:
      reference: ${{ steps.publish.outputs.reference }}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version: "3.15"}
      - name: Free disk space # GitHub guarantees only 14 GB
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /opt/hostedtoolcache/CodeQL
      - name: Install the build tools and the arm64 emulator
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends qemu-user-static skopeo
          sudo make setup-image PYTHON="$(command -v python)"
      - name: Build the image
        run: |
          sudo .venv/bin/clusterspec lab image --architecture=amd64 --architecture=arm64 | tee "$RUNNER_TEMP/build.log"
          grep '^image  *oci:' "$RUNNER_TEMP/build.log" | sed 's/^image  */IMAGE=/' >>"$GITHUB_ENV"
      - name: Run it on both architectures
        run: |
          for architecture in amd64 arm64; do
            name="clusterspec:$architecture" archive="$RUNNER_TEMP/$architecture.tar"
            sudo skopeo --override-arch="$architecture" copy "$IMAGE" "docker-archive:$archive:$name"
            sudo docker load --input="$archive"
            sudo rm "$archive"
            run=(docker run --rm --pull=never --network=none --platform="linux/$architecture")
            "${run[@]}" --entrypoint=kubectl "$name" version --client
            "${run[@]}" --entrypoint=chromium "$name" --version
            # The example has problems, so the exit status is 1. The report distinguishes that from a crash.
            "${run[@]}" --entrypoint=sh "$name" -c 'python -m clusterspec check --snapshot example --run-dir=/tmp/out
              test $? = 1 && test -s /tmp/out/index.html'
          done
      - name: Publish it
        id: publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          name="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          auth="--authfile=$RUNNER_TEMP/auth.json"
          skopeo login "$auth" --username="$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          sudo skopeo copy "$auth" --all --retry-times=3 --digestfile="$RUNNER_TEMP/digest" "$IMAGE" "docker://$name"
          echo "reference=$name@$(cat "$RUNNER_TEMP/digest")" >>"$GITHUB_OUTPUT"
  release:
    needs: [wheel, cache, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: {path: dist, merge-multiple: true}
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IMAGE: ${{ needs.image.outputs.reference }}
        run: |
          read -r hash file <dist/lab-cache.tar.gz.sha256
          gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "$GITHUB_REF_NAME" --notes \
            "Read CHANGELOG.md before you update. The image is \`$IMAGE\`. To spare the lab's compilation: \`clusterspec lab cache --restore $file --sha256 $hash\`"
