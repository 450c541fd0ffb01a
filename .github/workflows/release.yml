# A tag such as v0.1.0 makes a draft release once every suite has passed. See CONTRIBUTING.md#making-a-release.
name: Release
on:
  push:
    tags: [v*]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  qualify:
    uses: ./.github/workflows/qualify.yml

  build:
    needs: qualify
    runs-on: ubuntu-24.04
    # Only this environment has the key.
    environment: release
    container:
      image: swift:6.3.1-bookworm
      # The lab's hosts are namespaces with control groups and loop devices of their own.
      options: >-
        --privileged --cgroupns=host --volume /dev:/dev --volume /lib/modules:/lib/modules:ro --volume /boot:/boot:ro
        --volume /usr/local/lib/android:/unused/android --volume /usr/share/dotnet:/unused/dotnet
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: ./.github/actions/tools
      - name: Record the digests that are missing
        run: |
          Tools/install versions
          Tools/python -m corbel_dev.upstream record
          # With the tag's time, the tag and the archive's versions.json lead to the same commit again.
          GIT_AUTHOR_DATE=$(git log -1 --format=%cI)
          export GIT_AUTHOR_DATE GIT_COMMITTER_DATE=$GIT_AUTHOR_DATE
          git diff --quiet || git -c user.name=Release -c user.email=maintainers@corbel.invalid \
            commit --all --message "versions: record upstream's digests"
      - run: make build && test "v$(bin/corbel version --client | cut -d ' ' -f 3)" = "$GITHUB_REF_NAME"
      - env:
          KEY: ${{ secrets.SIGNING_KEY }}
        run: install -D --mode=600 /dev/stdin ~/.config/corbel/signing.key <<< "$KEY"
      - run: make release STARTER=1 && Tests/System/release/check dist
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist

  # This job has not run yet.
  first-site:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: dist
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - run: sudo --set-home .ci/first-site dist
      - if: failure()
        run: tail --lines 100 dist/host-*.log

  publish:
    needs: first-site
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          find . -type f -exec gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag \
            --notes "See CHANGELOG.md in the archive." {} +
