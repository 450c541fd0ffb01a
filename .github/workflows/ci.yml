name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      # The work tree of .ci/run, with its build.
      - uses: actions/cache@v4
        with:
          path: ~/.cache/corbel
          key: gate-${{ hashFiles('.swift-version') }}-${{ github.sha }}
          restore-keys: gate-${{ hashFiles('.swift-version') }}-
      - run: .ci/run
      # These images are large, and the next commit would have to build most of them again.
      - run: rm -rf ~/.cache/corbel/ci/.build/lab/{systems,kubernetes}*
        shell: bash
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: ~/.cache/corbel/ci/.build/e2e/**/*.log
          include-hidden-files: true
