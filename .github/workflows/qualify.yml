# Every suite on one commit (docs/development/qualification.md), and the configurations that are still previews.
name: Qualify
on:
  schedule:
    - cron: 17 1 * * 6
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-24.04
    container: swift:6.3.1-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: make build && tar --create --file programs.tar bin/corbel bin/corbel-agent
      - uses: actions/upload-artifact@v4
        with:
          name: programs
          path: programs.tar

  shard:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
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
        with:
          programs: true
      - uses: ./.github/actions/tools
      - run: make qualify SHARD=${{ matrix.shard }}/${{ strategy.job-total }} REGISTRIES=1
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: .build/qualify
          include-hidden-files: true

  report:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    container: swift:6.3.1-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: actions/download-artifact@v5
        with:
          pattern: shard-*
          path: .build/qualify
      - run: make qualify OPTIONS=--report REGISTRIES=1
      - if: always()
        run: cat docs/STATUS.md >> "$GITHUB_STEP_SUMMARY"

  # A preview that fails does not hold a release back. Once one passes, remove `continue-on-error` for it, and change
  # docs/reference/support-matrix.md.
  preview:
    name: preview (${{ matrix.name }})
    needs: build
    runs-on: ubuntu-24.04
    continue-on-error: true
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        name: [k3s, rke2, canonical, current-kubernetes, ubuntu, conformance]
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
        with:
          programs: true
      - run: .ci/preview ${{ matrix.name }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.name }}
          path: .build/e2e/**/*.log
          include-hidden-files: true

  arm64:
    name: preview (arm64)
    runs-on: ubuntu-24.04-arm
    continue-on-error: true
    timeout-minutes: 180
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
      - run: make test
