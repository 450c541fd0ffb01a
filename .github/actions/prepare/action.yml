name: Prepare
description: Gives Swift's container what Tools/install expects of a machine.
inputs:
  programs:
    description: Whether to use the release build of the job `build`, instead of a debug build.
    default: "false"
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        git config --global --add safe.directory "$PWD"
        git config --global --add safe.directory "$PWD/.git"
        apt-get update
        apt-get install --yes --no-install-recommends bzip2 curl jq kmod make openssl zstd
        # GitHub guarantees 14 GB of disk, and the lab needs more. The job has mounted the runner's largest SDKs here.
        rm -rf /unused/*/*
        [ ! -w /dev/kvm ] || echo ACCELERATOR=kvm >> "$GITHUB_ENV"
        modprobe --all loop br_netfilter || echo "::warning::The lab cannot run without loop and br_netfilter"
    # Downloads only: a qualification compiles everything itself.
    - if: inputs.programs == 'true'
      uses: actions/cache@v4
      with:
        path: .build/lab/programs
        key: programs-${{ runner.arch }}-${{ hashFiles('Tools/corbel_dev/lab/programs.py', 'packaging/versions.json') }}
    - if: inputs.programs == 'true'
      uses: actions/download-artifact@v5
      with:
        name: programs
    - if: inputs.programs == 'true'
      shell: bash
      run: |
        tar --extract --file programs.tar && rm programs.tar
        printf '%s\n' "CORBEL=$PWD/bin/corbel" "CORBEL_AGENT=$PWD/bin/corbel-agent" >> "$GITHUB_ENV"
