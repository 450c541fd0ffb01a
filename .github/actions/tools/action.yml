name: Tools
description: Downloads the makers' releases of the programs that the longer suites and a release need.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        tools=$RUNNER_TEMP/tools arch=$(dpkg --print-architecture)
        mkdir -p "$tools"
        get() { curl -fsSL "$1"; }
        unpack() { get "https://github.com/$1" | tar --extract --gzip --directory "$tools" "$2"; }
        unpack "anchore/syft/releases/download/v1.44.0/syft_1.44.0_linux_$arch.tar.gz" syft
        unpack "rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_linux_$arch.tar.gz" actionlint
        unpack "seaweedfs/seaweedfs/releases/download/4.18/linux_$arch.tar.gz" weed
        unpack "opentofu/opentofu/releases/download/v1.11.5/tofu_1.11.5_linux_$arch.tar.gz" tofu
        get "https://github.com/argoproj/argo-cd/releases/download/v3.4.3/argocd-linux-$arch" > "$tools/argocd"
        chmod +x "$tools/argocd"
        cat > "$tools/main.tf" << END
        terraform {
          required_providers {
            kubernetes = { source = "hashicorp/kubernetes", version = "3.1.0" }
            random     = { source = "hashicorp/random", version = "3.9.0" }
          }
        }
        END
        "$tools/tofu" -chdir="$tools" init
        for name in syft actionlint weed tofu argocd; do echo "${name^^}=$tools/$name"; done >> "$GITHUB_ENV"
        echo "TOFU_PROVIDERS=$tools/.terraform/providers" >> "$GITHUB_ENV"
