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
      options: --privileged --cgroupns=host --volume /dev:/dev --volume /lib/modules:/lib/modules:ro
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: ./.github/actions/tools
      - run: make build && test "v$(bin/corbel version --client | cut -d ' ' -f 3)" = "$GITHUB_REF_NAME"
      - env:
          KEY: ${{ secrets.SIGNING_KEY }}
        run: install -D --mode=600 /dev/stdin ~/.config/corbel/signing.key <<< "$KEY"
      - run: make release STARTER=1 && Tests/System/release/check dist
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist

  publish:
    needs: build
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
