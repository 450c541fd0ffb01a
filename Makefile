# `make` lists the targets. Each target installs what it needs.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

TOOLS := $(CURDIR)/.build/tools
export PATH := $(TOOLS):$(PATH)
SUDO := $(shell [ "$$(id -u)" = 0 ] || echo sudo)

PROGRAMS := corbel corbel-agent

SWIFT_FILES := Sources Tests Package.swift

# The number of tests that run at the same time. Without a limit all of them start at once, and on a slow machine each
# waits for the others until connections and commands time out.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH ?= 4

.PHONY: help
help:
	@echo 'make demo         a hub and three hosts with real Kubernetes, on this machine'
	@echo 'make e2e          scenarios on real Kubernetes; SCENARIO=name runs one, SCENARIO=--list lists them'
	@echo 'make e2e-minors   the scenario provision on each minor version of Kubernetes'
	@echo 'make check        formatting, layering and style rules, as tests'
	@echo 'make test         everything that needs no cluster, no virtual machine and no browser'
	@echo 'make scan         scans a system image with Lynis; IMAGE=FILE names one'
	@echo 'make lab-test     tests of the lab itself: downloads, image import, cleanup'
	@echo 'make store-test-long  kills a server two hundred times in the middle of writes'
	@echo 'make conformance  stock clients against `corbel serve`, and a comparison with kube-apiserver'
	@echo 'make corpus       tries the Palette packs in PACKS=DIR on a hub and kube-apiserver; ONLY=word selects some'
	@echo 'make stack        the same for examples/, with their charts in PACKS=DIR; also checks their lists of images'
	@echo 'make cloud-configs  loads the cloud-configs of checkouts in CANVOS=DIR and KAIROS_DOCS=DIR'
	@echo 'make browser-test-short  the console in a real browser, with a hub alone'
	@echo 'make browser-test the same, then with a real cluster and the demo; ONLY=word selects some'
	@echo 'make vm-test      hosts as virtual machines: installs, upgrades, faults and power cuts; ONLY=word selects some'
	@echo 'make provider-test  the providers against libvirt, vcsim, moto and the API description of GCP; PROVIDERS=AWS selects'
	@echo 'make root         prints a root tree of the Debian recipe RECIPE=debian-12, made without a container engine'
	@echo 'make format       formats the Swift sources in place'
	@echo 'make reference    regenerates the API and CLI reference in docs/reference'
	@echo 'make tools        installs what building and testing need, where it is missing'
	@echo 'make clean        removes what was built'
	@echo 'make build        release binaries in bin/: $(PROGRAMS), and helm'
	@echo 'make release      builds, then packs an archive, and the hub as a Debian package and an OCI image, in dist/'
	@echo 'make release-test makes a release, then runs the hub from its package and its image'
	@echo 'make fresh-seeds  simulated worlds that the commit names: SEEDS=200'
	@echo 'make sim          builds, then simulates: FOR=10m, from the seed FIRST=1 on'
	@echo 'make bench        builds, then measures the hub beside an etcd on the same disk'
	@echo 'make bench-registry   builds, then pushes and pulls 1 GB at the hub and at docker-registry'
	@echo 'make bench-delta      measures the download of a Debian security update, beside casync and the whole image'
	@echo 'make bench-rehearsal  builds, then times plans and rehearsals in a fleet of a thousand clusters'
	@echo 'make bench-console    builds, then times every page of the console with 15,000 hosts in 5,000 clusters'
	@echo 'make bench-fleet      builds, then plays up to 15,000 connected hosts, and measures what they cost the hub'

# `check` and `test` build the same products with the same flags, so the second one finds them built.
.PHONY: check
check: packages
	swift format lint --strict --recursive --parallel $(SWIFT_FILES)
	! git grep --line-number --extended-regexp '^(<{7}|>{7}) '
	swift test --filter ArchitectureTests

# The pure modules come first: they only need the processor, and would delay tests that wait for external events.
PURE_TESTS := ^(CorbelAPI|YAML|ControlLoop|APIMachinery|Revisions|Profiles|CloudConfig|HostStateMachine|Distributions|ClusterControllers|Disruption|HubSync|EdgeClusterController|FleetRollouts|Reports|Alerts|HTML|Digests|Architecture)Tests\.
# Stores, the API server and its transport load this process heavily; programs started next to them would time out.
SERVER_TESTS := ^(ResourceStore|StoreSQLite|StoreEtcd|APIServer|HTTPServer|ControllerRuntime|HostRegistration)Tests\.
# Simulated worlds are pure, too, but take longer.
WORLD_TESTS := ^SimulatorTests\.

# Fixed seeds that must not break any invariant. Each runs twice, since a seed must determine everything.
.PHONY: seeds
seeds:
	.build/debug/corbel sim --seeds 1..100 --twice
	.build/debug/corbel sim --seeds 1..5 --world mixed --twice
	.build/debug/corbel sim --seeds 1..3 --world dqlite --twice
	.build/debug/corbel sim --seeds 5..9 --world cloud --twice

SEEDS ?= 200

# Seeds that have not run before. The commit's tree determines them, so the same sources get the same ones.
.PHONY: fresh-seeds
fresh-seeds:
	swift build --product corbel
	first=$$((16#$$(git rev-parse 'HEAD^{tree}' | cut -c 1-8))); .build/debug/corbel sim --seeds $$first..$$((first + $(SEEDS) - 1))

.PHONY: test
test: tools
	swift build --build-tests
	swift test --skip-build --filter '$(PURE_TESTS)'
	swift test --skip-build --filter '$(WORLD_TESTS)'
	$(MAKE) seeds
	swift test --skip-build --filter '$(SERVER_TESTS)'
	swift test --skip-build --skip '$(PURE_TESTS)|$(SERVER_TESTS)|$(WORLD_TESTS)'

# Checks that nothing acknowledged is lost and no event comes twice. `make test` does so with thirty kills.
.PHONY: store-test-long
store-test-long: packages
	swift build --build-tests
	CORBEL_KILLS=200 swift test --skip-build --filter '^ServeTests\.KillTests/writes'

# Stock clients against the real server: docs/development/conformance.md. Their dependencies stay in .build.
CONFORMANCE := $(CURDIR)/.build/conformance
PYTHONS := $(CURDIR)/.build/pythons
OLD_KUBECTL := $(CONFORMANCE)/kubernetes-client/usr/bin/kubectl
PROMTOOL := $(CONFORMANCE)/prometheus/usr/bin/promtool
DOCKER_REGISTRY := $(CONFORMANCE)/docker-registry/usr/bin/docker-registry
NAMED := $(CONFORMANCE)/bind9/usr/sbin/named
WEED := $(CONFORMANCE)/seaweedfs/bin/weed
ARGOCD := $(CONFORMANCE)/argocd/bin/argocd
TOFU := $(CONFORMANCE)/opentofu/bin/tofu
TOFU_PROVIDERS := $(CONFORMANCE)/providers/plugins
WITH_TOFU := TOFU=$(TOFU) TOFU_PROVIDERS=$(TOFU_PROVIDERS)
# `make conformance ONLY=apply` runs the tests whose names contain the word.
ONLY ?=

.PHONY: conformance
conformance: tools $(PYTHONS)/Conformance/installed $(OLD_KUBECTL) $(PROMTOOL) $(WEED) $(ARGOCD) $(TOFU) $(TOFU_PROVIDERS)
	swift build --product corbel
	KUBECTL_1_20=$(OLD_KUBECTL) PROMTOOL=$(PROMTOOL) WEED=$(WEED) ARGOCD=$(ARGOCD) $(WITH_TOFU) \
	    $(PYTHONS)/Conformance/bin/python -B -m pytest Tests/Conformance -k '$(ONLY)'

# The packs of other projects: docs/development/conformance.md. CORBEL=PATH names a program other than the debug build.
CORPUS_PYTHON := PYTHONPATH=Tests/Support:Tests/Conformance $(PYTHONS)/Corpus/bin/python -B

.PHONY: corpus stack
corpus: ARGUMENTS = $(TEST_KUBERNETES) --only '$(ONLY)'
corpus stack: tools $(PYTHONS)/Corpus/installed
	@[ -d '$(PACKS)' ] || { echo 'Name the directory of the packs: make $@ PACKS=DIR' >&2; exit 1; }
	[ -n '$(CORBEL)' ] || swift build --product corbel
	$(CORPUS_PYTHON) Tests/Corpus/$@.py '$(PACKS)' $(ARGUMENTS)

.PHONY: cloud-configs
cloud-configs: $(PYTHONS)/Corpus/installed
	@[ -d '$(CANVOS)' ] && [ -d '$(KAIROS_DOCS)' ] || { echo 'Name two checkouts: make $@ CANVOS=DIR KAIROS_DOCS=DIR' >&2; exit 1; }
	[ -n '$(CORBEL)' ] || swift build --product corbel
	$(CORPUS_PYTHON) Tests/Corpus/cloud_configs.py '$(CANVOS)' '$(KAIROS_DOCS)'

# An S3 server, which Debian does not have.
$(WEED):
	@command -v micromamba > /dev/null || { echo 'Install micromamba, or name a SeaweedFS binary with WEED=PATH' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CONFORMANCE)/seaweedfs --override-channels --channel conda-forge seaweedfs==4.18

$(CONFORMANCE)/argocd/bin/argocd:
	@command -v micromamba > /dev/null || { echo 'Install micromamba, or name a release of argocd with ARGOCD=PATH' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CONFORMANCE)/argocd --override-channels --channel conda-forge argocd-cli==3.4.3

$(CONFORMANCE)/opentofu/bin/tofu:
	@command -v micromamba > /dev/null || { echo 'Install micromamba, or name a release of OpenTofu with TOFU=PATH' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CONFORMANCE)/opentofu --override-channels --channel conda-forge opentofu==1.11.5

# OpenTofu looks for providers under the name of its own registry.
$(CONFORMANCE)/providers/plugins:
	@command -v micromamba > /dev/null || { echo 'Install micromamba, or name a provider mirror with TOFU_PROVIDERS=DIR' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(@D) --override-channels --channel conda-forge \
	    terraform-provider-kubernetes==3.1.0 terraform-provider-random==3.9.0
	mv $@/registry.terraform.io $@/registry.opentofu.org

# Each Python suite has its own virtual environment, with its requirements.
$(PYTHONS)/%/installed: Tests/%/requirements.txt
	@python3 -c 'import ensurepip' 2> /dev/null || $(SUDO) apt-get install -q -y --no-install-recommends python3-venv
	python3 -m venv --clear $(@D)
	$(@D)/bin/python -m pip install --quiet --disable-pip-version-check --requirement $<
	touch $@

# The console in a real browser: docs/development/browser-tests.md.
BROWSER_TESTS := $(PYTHONS)/Browser/bin/python -B -m pytest Tests/Browser --verbose -k '$(ONLY)'
ISOLATED := unshare --net sh -ec 'ip link set lo up; ip address add 203.0.113.1 dev lo; exec "$$@"' sh

.PHONY: browser browser-test-short browser-test
browser: $(PYTHONS)/Browser/installed
	@$(MAKE) install-packages PACKAGES='chromium chromium-driver iproute2'

browser-test-short: packages browser
	[ -n '$(CORBEL)' ] || swift build --product corbel
	$(AS_ROOT) $(ISOLATED) $(BROWSER_TESTS) -m 'not lab and not demo'

# The status 5 means that ONLY selects no test of that part. A lab downloads programs before it isolates itself.
browser-test: lab tools browser
	$(AS_ROOT) $(ISOLATED) $(BROWSER_TESTS) -m 'not lab and not demo' || [ $$? = 5 ]
	$(AS_ROOT) $(BROWSER_TESTS) -m 'lab or demo' || [ $$? = 5 ]

# Hosts in QEMU, without KVM: docs/development/virtual-machines.md.
.PHONY: vm-test
vm-test: packages $(PYTHONS)/Machines/installed
	@$(MAKE) install-packages PACKAGES='binutils debian-archive-keyring mmdebstrap ovmf qemu-system-x86 qemu-utils seabios'
	@$(MAKE) install-packages PACKAGES='qemu-efi-aarch64 qemu-system-arm swtpm'
	for program in $(PROGRAMS); do swift build --product "$$program"; done
	$(AS_ROOT) $(PYTHONS)/Machines/bin/python -B -m pytest Tests/Machines -k '$(ONLY)'

# The servers of the providers run in namespaces without a network, and end with them.
PROVIDERS ?= Libvirt VSphere AWS GCP Webhook

.PHONY: provider-test libvirt
provider-test: packages libvirt $(TOOLS)/vcsim $(PYTHONS)/Providers/installed
	swift build --build-tests
	$(AS_ROOT) CORBEL_PROVIDERS='$(PROVIDERS)' unshare --net --pid --mount-proc --kill-child \
	    sh -ec 'ip link set lo up; PATH=$(PYTHONS)/Providers/bin:$$PATH "$$@"; exit' sh \
	    .build/debug/corbelPackageTests.xctest --testing-library swift-testing --filter ProviderContractTests

# None of these packages starts a service.
libvirt:
	@$(MAKE) install-packages PACKAGES='dnsmasq-base iproute2 iptables libvirt-clients libvirt-daemon qemu-system-x86 qemu-utils'

$(TOOLS)/vcsim: Tests/Providers/vcsim.go
	@$(MAKE) install-packages PACKAGES='golang-go golang-github-vmware-govmomi-dev'
	GO111MODULE=off GOPATH=/usr/share/gocode go build -o $@ $<

# Prints only the directory, for `corbel image build --from`.
RECIPE ?= debian-12

.PHONY: root
root:
	@$(MAKE) install-packages PACKAGES='python3 mmdebstrap debian-archive-keyring'
	@mkdir -p .build/lab
	@$(AS_ROOT) python3 -m lab.roots '$(RECIPE)'

# Debian's kubectl 1.20, promtool, docker-registry and named are unpacked, not installed: the machine's own packages
# stay, and no service starts.
$(OLD_KUBECTL): PACKAGE := kubernetes-client
$(PROMTOOL): PACKAGE := prometheus
$(DOCKER_REGISTRY): PACKAGE := docker-registry
$(NAMED): PACKAGE := bind9
$(OLD_KUBECTL) $(PROMTOOL) $(DOCKER_REGISTRY) $(NAMED):
	rm -rf $(CONFORMANCE)/$(PACKAGE)
	mkdir -p $(CONFORMANCE)/$(PACKAGE)
	$(SUDO) apt-get update -q
	cd $(CONFORMANCE)/$(PACKAGE); apt-get download -q $(PACKAGE); dpkg-deb --extract *.deb .; rm *.deb

.PHONY: format
format:
	swift format format --in-place --recursive --parallel $(SWIFT_FILES)

# `make test` fails if these pages are out of date.
.PHONY: reference
reference: packages
	UPDATE_REFERENCE=1 swift test --filter '^CLITests\.ReferenceTests'

# The configuration that each distribution gives its hosts.
.PHONY: golden
golden: packages
	mkdir -p Tests/Host/Golden
	UPDATE_GOLDEN=1 swift test --filter '^DistributionsTests\.ContractTests'

# The schemas of Kubernetes' built-in kinds, against which plans check objects. Run it when TEST_KUBERNETES changes.
.PHONY: kubernetes-schemas
kubernetes-schemas: kubernetes
	python3 -B Tools/kubernetes_schemas.py

.PHONY: clean
clean:
	swift package clean
	rm -rf bin dist
	[ ! -e .build/lab ] || $(SUDO) rm -rf .build/lab .build/e2e .build/machines corbel-demo

# No program loads these as libraries. Without the table of exported symbols they are a tenth smaller, also in memory.
# Debug information would be a large part of each, and of every system that hosts download.
.PHONY: build
build: packages helm
	mkdir -p bin
	install -m 755 $(TOOLS)/helm bin/
	for program in $(PROGRAMS); do \
	    swift build -c release --static-swift-stdlib -Xlinker --no-export-dynamic -Xlinker --strip-debug \
	        --product "$$program"; \
	done
	directory=$$(swift build -c release --static-swift-stdlib --show-bin-path); \
	for program in $(PROGRAMS); do install -m 755 "$$directory/$$program" bin/; done

# Git gives every file the time of the commit, and root as its owner, so the same commit and the same programs always
# make the same archive. It also has the licences and the exact versions of the libraries that the programs contain.
# `packaging/licenses` has the licences of Swift's own libraries, and those that other libraries leave out.
.PHONY: release
release:
	@changes=$$(git status --porcelain); [ -z "$$changes" ] || { \
	    printf 'A release is made from a commit. Commit or remove these changes first:\n%s\n' "$$changes" >&2; exit 1; }
	$(MAKE) build
	export LC_ALL=C; shopt -s globstar; \
	tail -n +1 packaging/licenses/* .build/tools/helm-LICENSE \
	    .build/checkouts/**/{LICENSE,NOTICE}* > .build/THIRD-PARTY-LICENSES
	rm -rf dist
	mkdir dist
	version=$$(bin/corbel version --client); \
	name=corbel-$${version##* }-linux-$$(dpkg --print-architecture); \
	git -c tar.umask=0022 archive --output "dist/$$name.tar.gz" \
	    --prefix "$$name/bin/" $(addprefix --add-file bin/,$(PROGRAMS) helm) \
	    --prefix "$$name/" --add-file .build/THIRD-PARTY-LICENSES --add-file Package.resolved \
	    HEAD LICENSE $(wildcard *.md) docs examples packaging
	$(MAKE) hub-packages
	cd dist; sha256sum corbel* | tee SHA256SUMS

# The part of a release that needs root and Debian's archive.
.PHONY: hub-packages
hub-packages:
	@$(MAKE) install-packages PACKAGES='debian-archive-keyring dpkg-dev mmdebstrap umoci'
	version=$$(bin/corbel version --client); \
	SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct) \
	    packaging/build-deb bin .build/THIRD-PARTY-LICENSES "$${version##* }" dist; \
	$(AS_ROOT) packaging/build-image dist/corbel_*.deb > "dist/$$(basename dist/*.tar.gz .tar.gz).oci.tar"

.PHONY: release-test
release-test: release
	@$(MAKE) install-packages PACKAGES='curl iproute2 jq skopeo'
	$(AS_ROOT) Tests/Release/check dist

# `make sim FOR=2h FIRST=1000` starts with the seed 1000 and runs for two hours.
FOR ?= 10m
FIRST ?= 1

.PHONY: sim
sim: build
	bin/corbel sim --seeds $(FIRST).. --for $(FOR)

# h2load generates the load, and uses HTTP/2 for both.
.PHONY: bench
bench: build
	@command -v h2load > /dev/null || $(SUDO) apt-get install -q -y --no-install-recommends nghttp2-client
	python3 Tests/Bench/bench.py bin/corbel

.PHONY: bench-registry
bench-registry: build $(DOCKER_REGISTRY)
	python3 Tests/Bench/registry.py bin/corbel $(DOCKER_REGISTRY)

# Sizes do not depend on optimisation, so the debug build will do.
.PHONY: bench-delta
bench-delta: packages
	@$(MAKE) install-packages PACKAGES='binutils casync mmdebstrap'
	for program in $(PROGRAMS); do swift build --product "$$program"; done
	$(AS_ROOT) python3 Tests/Bench/delta.py .build/debug/corbel .build/debug/corbel-agent

.PHONY: bench-rehearsal
bench-rehearsal: build
	python3 Tests/Bench/rehearsal.py bin/corbel

# CORBEL names another program than the release build. BENCH has the script's options, such as `--clusters 500`.
.PHONY: bench-console
bench-console: $(if $(CORBEL),,build)
	python3 Tests/Bench/console.py $(or $(CORBEL),bin/corbel) $(BENCH)

# Several hubs need etcd, and their sites a bucket.
.PHONY: bench-fleet
bench-fleet: $(if $(CORBEL),,build) $(if $(findstring --hubs,$(BENCH)),packages $(if $(filter --no-sites,$(BENCH)),,$(WEED)))
	@command -v go > /dev/null || $(MAKE) install-packages PACKAGES=golang-go
	cd Tests/Bench/fleet; go build -buildvcs=false -o $(TOOLS)/fleet-generator
	WEED=$(WEED) python3 Tests/Bench/fleet.py $(or $(CORBEL),bin/corbel) $(TOOLS)/fleet-generator $(BENCH)

# The lab runs as root: docs/development/lab.md.
# It keeps the caller's PATH, for micromamba, and the variables that name mirrors.
LAB_PYTHON := PYTHONPATH=$(CURDIR)/Tools PYTHONDONTWRITEBYTECODE=1
AS_ROOT := $(if $(SUDO),sudo --preserve-env --set-home) env PATH="$$PATH:/usr/sbin:/sbin" $(LAB_PYTHON)

# `make demo DIRECTORY=/big/disk/demo` keeps the demo's files there.
DIRECTORY ?= corbel-demo

.PHONY: demo
demo: lab
	@$(AS_ROOT) python3 Tools/demo.py --directory '$(DIRECTORY)'

SCENARIO ?=

.PHONY: e2e
e2e: export CORBEL_DISTRIBUTION = $(DISTRIBUTION)
e2e: export CORBEL_BINARY = $(BINARY)
e2e: export CORBEL_KUBERNETES = $(KUBERNETES)
ifeq ($(SCENARIO),--list)
e2e:
	@$(LAB_PYTHON) python3 Tests/EndToEnd/run.py --list
else
NEEDS_BROWSER := $(filter local-ui local-cluster local-operations appliance,$(SCENARIO))
e2e: lab packages $(filter libvirt,$(SCENARIO)) $(if $(NEEDS_BROWSER),browser) $(if $(filter terraform,$(SCENARIO)),$(TOFU) $(TOFU_PROVIDERS))
	@$(AS_ROOT) $(WITH_TOFU) $(if $(NEEDS_BROWSER),$(PYTHONS)/Browser/bin/)python3 Tests/EndToEnd/run.py $(SCENARIO)
endif

# One version of each supported minor that conda-forge has.
MINORS ?= 1.29.4 1.30.3 1.31.4 1.32.3 1.33.4 1.34.3

.PHONY: e2e-minors
e2e-minors:
	for version in $(MINORS); do $(MAKE) e2e SCENARIO=provision KUBERNETES=$$version || exit; done

# Lynis is only unpacked: its package would scan this machine every day.
.PHONY: scan
scan: $(if $(IMAGE),,lab packages)
	@mkdir -p .build/scan
	cd .build/scan; apt-get download lynis; mv lynis_*.deb lynis.deb
	image='$(IMAGE)'; [ -n "$$image" ] || image=$$($(AS_ROOT) python3 -c \
	    'from lab import systems; print(systems.system("2.0.0", recipe="debian-12").image)'); \
	$(AS_ROOT) LYNIS=$(CURDIR)/.build/scan/lynis.deb Tests/Hardening/scan "$$image" .build/scan

# The lab's own tests, and those of the scripts that need root and containerd.
.PHONY: lab-test
lab-test: lab
	@$(MAKE) install-packages PACKAGES='skopeo umoci'
	$(AS_ROOT) python3 -m unittest discover --start-directory Tools/tests

# Checks the machine, then installs and builds what the lab needs. The debug build is the one that the tests use too.
.PHONY: lab
lab:
	@command -v python3 > /dev/null || $(MAKE) install-packages PACKAGES=python3
	@$(AS_ROOT) python3 -m lab.requirements
	@$(MAKE) install-packages PACKAGES="$(BUILD_PACKAGES) $$($(AS_ROOT) python3 -m lab.requirements packages)"
	@for program in $(PROGRAMS); do swift build --product "$$program"; done
	@# `make tools` adds programs to the same cache, without root.
	@mkdir -p .build/lab/programs; touch .build/lab/programs/.lock

BUILD_PACKAGES := libsqlite3-dev zlib1g-dev

# Installs those of PACKAGES that are missing. The output of apt appears only if it fails.
.PHONY: install-packages
install-packages:
	@missing=(); \
	for package in $(PACKAGES); do \
	    [ "$$(dpkg-query --show --showformat '$${db:Status-Status}' $$package 2> /dev/null)" = installed ] || \
	        missing+=($$package); \
	done; \
	[ $${#missing[@]} -gt 0 ] || exit 0; \
	echo "Installing $${missing[*]}" >&2; \
	output=$$($(SUDO) apt-get update -q 2>&1; $(SUDO) env DEBIAN_FRONTEND=noninteractive \
	    apt-get install -q -y --no-install-recommends "$${missing[@]}" 2>&1) || { echo "$$output" >&2; exit 1; }

.PHONY: tools
tools: packages kubernetes helm $(NAMED)

.PHONY: helm
helm: packages
	@mkdir -p $(TOOLS)
	@helm=$$(PYTHONPATH=Tools python3 -B -m lab.programs helm); \
	ln -srf "$$helm/helm" $(TOOLS); \
	ln -srf "$$helm/LICENSE" $(TOOLS)/helm-LICENSE

# Debian packages: SQLite and zlib for the build; etcd, openssl, skopeo, curl, Python, and GRUB's emulator with tools
# for its disk for the tests. A policy prevents the installation from starting etcd and Alertmanager.
.PHONY: packages
packages:
	@missing=(); \
	[ -e /usr/include/sqlite3.h ] || missing+=(libsqlite3-dev); \
	[ -e /usr/include/zlib.h ] || missing+=(zlib1g-dev); \
	command -v etcd > /dev/null || missing+=(etcd-server); \
	command -v etcdctl > /dev/null || missing+=(etcd-client); \
	command -v openssl > /dev/null || missing+=(openssl); \
	command -v skopeo > /dev/null || missing+=(skopeo); \
	command -v age > /dev/null || missing+=(age); \
	command -v curl > /dev/null || missing+=(curl); \
	command -v python3 > /dev/null || missing+=(python3); \
	command -v prometheus-alertmanager > /dev/null || missing+=(prometheus-alertmanager); \
	[ -e /usr/lib/python3/dist-packages/aiosmtpd ] || missing+=(python3-aiosmtpd); \
	command -v grub-emu > /dev/null || missing+=(grub-emu); \
	[ -e /usr/sbin/sfdisk ] || missing+=(fdisk); \
	command -v mcopy > /dev/null || missing+=(mtools); \
	command -v xorriso > /dev/null || missing+=(xorriso); \
	command -v gpg-agent > /dev/null || missing+=(gpg gpg-agent); \
	command -v sbsign > /dev/null || missing+=(sbsigntool); \
	[ -e /sbin/veritysetup ] || missing+=(cryptsetup-bin); \
	command -v nsupdate > /dev/null || missing+=(bind9-dnsutils); \
	command -v qrencode > /dev/null || missing+=(qrencode); \
	command -v zbarimg > /dev/null || missing+=(zbar-tools); \
	command -v cpio > /dev/null || missing+=(cpio); \
	[ -e /usr/sbin/mkfs.vfat ] || missing+=(dosfstools); \
	[ -e /usr/sbin/debugfs ] || missing+=(e2fsprogs); \
	[ -e /usr/lib/grub/i386-pc ] || [ $$HOSTTYPE != x86_64 ] || missing+=(grub-pc-bin); \
	cpu=$${HOSTTYPE/aarch64/arm64}; \
	[ -e /usr/lib/grub/$$cpu-efi ] || missing+=(grub-efi-$${cpu/x86_64/amd64}-bin); \
	command -v mksquashfs > /dev/null || missing+=(squashfs-tools); \
	[ $${#missing[@]} -gt 0 ] || exit 0; \
	policy=/usr/sbin/policy-rc.d; \
	if [ ! -e $$policy ]; then \
	    printf '#!/bin/sh\nexit 101\n' | $(SUDO) tee $$policy > /dev/null; \
	    $(SUDO) chmod 755 $$policy; \
	    trap "$(SUDO) rm -f $$policy" EXIT; \
	fi; \
	$(SUDO) apt-get update -q; \
	$(SUDO) env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$${missing[@]}"; \
	for package in etcd-server prometheus-alertmanager; do \
	    [[ " $${missing[*]} " == *" $$package "* ]] && command -v systemctl > /dev/null || continue; \
	    $(SUDO) systemctl disable --quiet $${package%-server} 2> /dev/null || true; \
	done

# kubectl, and the control plane that Tests/Support/control_plane.py runs. The programs stay in the lab's cache.
TEST_KUBERNETES := 1.34.3

.PHONY: kubernetes
kubernetes: packages
	@mkdir -p $(TOOLS)/control-plane
	@export PYTHONPATH=Tools; \
	kubernetes=$$(python3 -B -m lab.programs kubernetes $(TEST_KUBERNETES)); \
	etcd=$$(python3 -B -m lab.programs etcd); \
	ln -srf "$$kubernetes/kubectl" $(TOOLS); \
	ln -srf "$$kubernetes"/kube-{apiserver,controller-manager} "$$etcd"/etcd{,ctl,utl} $(TOOLS)/control-plane
