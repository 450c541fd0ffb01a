# `make` lists the targets. Each target installs what it needs, with Tools/install.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
# No target is a file.
MAKEFLAGS += --no-print-directory --always-make
.NOTPARALLEL:

export PATH := $(CURDIR)/.build/tools:$(PATH):/usr/sbin:/sbin
SUDO := $(shell [ "$$(id -u)" = 0 ] || echo sudo)
PYTEST := Tools/python -m pytest
# Keeps the caller's PATH, for micromamba, and the variables that name mirrors.
AS_ROOT := $(if $(SUDO),sudo --preserve-env --set-home) env PATH="$$PATH"
SWIFT_FILES := Sources Tests Package.swift

# Where Tools/install puts other projects' programs. Each variable can name another copy.
PROGRAMS := $(CURDIR)/.build/conformance
export WEED ?= $(PROGRAMS)/seaweedfs/bin/weed
export ARGOCD ?= $(PROGRAMS)/argocd/bin/argocd
export ACTIONLINT ?= $(PROGRAMS)/actionlint/bin/actionlint
export SYFT ?= $(PROGRAMS)/syft/bin/syft
export TOFU ?= $(PROGRAMS)/opentofu/bin/tofu
export TOFU_PROVIDERS ?= $(PROGRAMS)/providers/plugins

# The number of tests that run at the same time. Without a limit all of them start at once, and on a slow machine each
# waits for the others until connections and commands time out.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH ?= 4

help:
	@awk -F ':.*## ' '/^##@/ { print "\n" substr($$0, 5) } /^[a-z].*## / { printf "  make %-19s %s\n", $$1, $$2 }' Makefile

install-%:
	@Tools/install $*

# CORBEL and CORBEL_AGENT name programs to use instead of the debug build.
debug-corbel: $(if $(CORBEL),,debug-build)
debug-programs: $(if $(and $(CORBEL),$(CORBEL_AGENT)),,debug-build)

debug-build: install-build
	Tools/build programs

# Debian's packages come first, since an upgrade of the C library's headers would start the build again.
build_with_downloads = Tools/install test & Tools/build $(1) || { wait; exit 1; }; wait $$!
SWIFT_TESTS := $(CURDIR)/.build/debug/corbelPackageTests.xctest --testing-library swift-testing

debug-tests: install-build install-test_packages
	@$(call build_with_downloads,tests)

MODULES = $(sort $(patsubst %Tests,%,$(notdir $(wildcard Sources/*/* Tests/*/*Tests Tests/Modules/*/*Tests))))

known-module:
	@$(if $(filter $(MODULES),$(if $(word 2,$(ONLY)),,$(ONLY:%Tests=%))),,\
	    $(error ONLY=$(ONLY) is not a module. Choose one of: $(MODULES)))

only-tests: known-module install-build install-test_packages
	@$(call build_with_downloads,only '$(ONLY)')

##@ Start here

demo: INSTALLED = $(shell Tools/installed-release)
demo: export CORBEL ?= $(INSTALLED:%=%/corbel)
demo: export CORBEL_AGENT ?= $(INSTALLED:%=%/corbel-agent)
demo: ## a hub and three hosts with real Kubernetes; DIRECTORY=DIR keeps its files there
	@Tools/install demo
	@$(AS_ROOT) Tools/python -m corbel_dev.demo --directory '$(or $(DIRECTORY),corbel-demo)'

test: $(if $(ONLY),only-tests,debug-tests) ## everything that needs no cluster and no browser; ONLY=MODULE tests one module
	@Tools/test $(if $(ONLY),only)

# The linters use the cores that the build leaves idle.
check: install-build install-lint ## formatting, linters, and the rules of the architecture
	@nice $(MAKE) lint & Tools/build only Architecture && Tools/test only || { wait; exit 1; }; wait $$!

lint:
	! git grep --line-number --extended-regexp '^(<{7}|>{7}) '
	.build/python/bin/ruff check
	.build/python/bin/ruff format --check
	git grep --untracked --line-number --extended-regexp '^#(!.*\b(ba)?sh$$| shellcheck)' | sed -n 's/:1:#.*//p' | \
	    xargs .build/python/bin/shellcheck --external-sources --severity=warning
	swift format lint --strict --recursive --parallel $(SWIFT_FILES)

workflows: install-workflows ## checks the workflows of GitHub Actions with actionlint
	$(ACTIONLINT)

docs: install-docs ## the documentation as a site in .build/site, which a hub serves; fails for a broken link
	SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct) NO_MKDOCS_2_WARNING=1 Tools/python -m mkdocs build

qualify: $(if $(COLD),clean) install-roots ## every suite on one commit, with a report; takes ONLY=NAMES, SHARD=i/n and COLD=1
	@Tools/python -m corbel_dev.qualify --only '$(ONLY)' --shard '$(or $(SHARD),1/1)' $(OPTIONS)

##@ Longer suites; in most, ONLY=WORD selects tests

# What scenarios need beyond the usual: groups of Tools/install.
NEEDS.libvirt := libvirt machines
NEEDS.vm-worker := machines
NEEDS.vm-encrypted := machines
NEEDS.vm-control-plane := machines
NEEDS.virtual-machines := browser machines
NEEDS.vm-import := browser machines s3
NEEDS.quickstart := site
NEEDS.packages := kubectl
NEEDS.snapshots := s3
NEEDS.disaster := s3
NEEDS.volume-backups := s3 browser
NEEDS.terraform := tofu
NEEDS.fencing := redfish
NEEDS.stateful-site := redfish
NEEDS.fencing-leader := redfish
WITH_BROWSER := local-ui local-cluster local-operations appliance on-call operators-week patch-day
$(foreach name,$(WITH_BROWSER),$(eval NEEDS.$(name) := browser))
NEEDS := scenarios $(foreach name,$(SCENARIO),$(NEEDS.$(name)))
E2E_STEPS := $(if $(filter --list,$(SCENARIO)),,$(addprefix install-,$(NEEDS)) debug-programs \
    $(if $(filter quickstart packages,$(SCENARIO)),docs) $(if $(filter self-upgrade%,$(SCENARIO)),previous-programs))

e2e: $(E2E_STEPS) ## scenarios on real Kubernetes; SCENARIO=NAME runs one, and SCENARIO=--list lists them
ifeq ($(SCENARIO),--list)
	@Tools/python -m System.e2e.catalogue
else
	@$(AS_ROOT) CORBEL_DISTRIBUTION='$(DISTRIBUTION)' CORBEL_BINARY='$(BINARY)' CORBEL_KUBERNETES='$(KUBERNETES)' \
	    $(if $(IMAGES_ONLY),Tools/python -m System.e2e.catalogue --images $(SCENARIO),$(PYTEST) -q --capture=no Tests/System/e2e)
endif

# The release before this commit, for the scenario self-upgrade. PREVIOUS names its directory `bin` instead.
previous-programs: $(if $(PREVIOUS),,install-build)
	$(if $(PREVIOUS),,Tools/build-previous)

# What every scenario downloads. It needs none of Corbel's programs, and so can run beside their build.
lab-cache: install-lab
	@$(AS_ROOT) Tools/python -c 'from corbel_dev.lab import systems; systems.download(print)'

# One version of each supported minor that conda-forge has.
MINORS ?= 1.29.4 1.30.3 1.31.4 1.32.3 1.33.4 1.34.3

e2e-minors: ## the scenario provision on each minor version of Kubernetes
	for version in $(MINORS); do $(MAKE) e2e SCENARIO=provision KUBERNETES=$$version; done

screenshots: install-screenshots ## takes the pictures of the documentation again, all but the fleet's on a real cluster
	$(MAKE) browser-test-short SCREENSHOTS=.build/screenshots/made-up
	$(MAKE) e2e SCENARIO=operators-week
	for picture in docs/images/*.png; do \
	    name=$$(basename $$picture .png); from=$$([ $$name = fleet ] && echo made-up || echo operators-week); \
	    height=$$(case $$name in rehearsal | revert) echo 1450 ;; *) echo 1090 ;; esac); \
	    gm convert .build/screenshots/$$from/$$name.light.wide.png -crop 1360x$$height+0+0 +dither -colors 256 $$picture; \
	done

lab-test: install-scenarios debug-programs ## tests of the tools, and of the scripts that need root and containerd
	$(AS_ROOT) $(PYTEST) Tests/System/tools -k '$(ONLY)'

BROWSER_TESTS := $(PYTEST) Tests/System/browser --verbose -k '$(ONLY)'
ISOLATED := unshare --net sh -ec 'ip link set lo up; ip address add 203.0.113.1 dev lo; exec "$$@"' sh

browser-test-short: docs install-browser debug-corbel ## the console in a real browser, with a hub alone
	$(AS_ROOT) $(ISOLATED) $(BROWSER_TESTS) -m 'not lab and not demo'

# The status 5 means that ONLY selects no test of that part. A lab downloads programs before it isolates itself.
browser-test: docs install-scenarios install-browser debug-programs ## the same, then with a real cluster and the demo
	$(AS_ROOT) $(ISOLATED) $(BROWSER_TESTS) -m 'not lab and not demo' || [ $$? = 5 ]
	$(AS_ROOT) $(BROWSER_TESTS) -m 'lab or demo' || [ $$? = 5 ]

vm-test: install-machines debug-programs ## hosts as virtual machines: installs, upgrades, faults and power cuts
	$(AS_ROOT) $(PYTEST) --verbose Tests/System/machines -k '$(ONLY)'

conformance: install-conformance debug-programs ## stock clients against the hub, and a comparison with kube-apiserver
	PROMTOOL=$(PROGRAMS)/prometheus/usr/bin/promtool GLEWLWYD=$(PROGRAMS)/glewlwyd \
	    $(PYTEST) Tests/System/conformance -k '$(ONLY)'

PROVIDERS ?= Libvirt VSphere AWS GCP Webhook

# The servers of the providers run in namespaces without a network, and end with them.
provider-test: install-providers debug-tests ## the providers against libvirt and simulators; PROVIDERS=AWS selects
	$(AS_ROOT) CORBEL_PROVIDERS='$(PROVIDERS)' unshare --net --pid --mount-proc --kill-child \
	    sh -ec 'ip link set lo up; "$$@"; exit' sh \
	    $(SWIFT_TESTS) --filter ProviderContractTests

store-test-long: debug-tests ## kills a hub two hundred times in the middle of writes
	CORBEL_KILLS=200 $(SWIFT_TESTS) --filter '^ServeTests\.KillTests/acknowledgedWrites'

BUILD_IMAGE := $(AS_ROOT) Tools/python -c 'from corbel_dev.lab import systems; print(systems.system("2.0.0", recipe="debian-13").image)'

scan: install-scan $(if $(IMAGE),,install-scenarios debug-programs) ## scans an OS image with Lynis; IMAGE=FILE names one
	@mkdir -p .build/scan
	image=$(or $(IMAGE),$$($(BUILD_IMAGE))); \
	$(AS_ROOT) LYNIS=$(PROGRAMS)/lynis/lynis.deb Tests/System/hardening/scan "$$image" .build/scan

##@ Fuzzing

# A mutated object may name any address, so the hub gets a network of its own.
OFFLINE := unshare --map-root-user --net --mount sh -ec 'ip link set lo up; exec "$$@"' sh

fuzz: fuzz-parsers fuzz-hub fuzz-cli ## the parsers and clients, a running hub, the CLI, and a running agent
	$(MAKE) e2e SCENARIO=fuzz-agent

fuzz-parsers: install-test ## each parser under libFuzzer, FOR=300 seconds; ONLY=NAMES selects parsers
	CORBEL_FUZZ=1 swift build --scratch-path .build/fuzz --product ParserFuzzer
	Tests/Fuzz/run-parsers .build/fuzz $(or $(FOR),300) $(ONLY)

fuzz-hub: install-test debug-corbel ## REQUESTS=100000 mutated requests to a hub; SEED=N repeats a run
	$(OFFLINE) $(PYTEST) --capture=no Tests/System/fuzz/test_hub_api.py

fuzz-cli: install-test debug-corbel ## the CLI's commands against a hostile hub; SEED=N repeats a run
	$(OFFLINE) $(PYTEST) --capture=no Tests/System/fuzz/test_cli.py

fuzz-short: install-test debug-corbel
	REQUESTS=1000 SEED=1 $(OFFLINE) $(PYTEST) --verbose Tests/System/fuzz/test_hub_api.py Tests/System/fuzz/test_survival.py

##@ Other projects' files

directory-%:
	@[ -d '$($*)' ] || { echo 'error: name a directory with $*=DIR; see docs/development/conformance.md' >&2; exit 1; }

corpus: directory-PACKS install-test debug-corbel ## compares the Palette packs in PACKS=DIR with helm install
	$(PYTEST) --capture=no Tests/System/corpus/test_packs.py

stack: directory-PACKS install-test debug-corbel ## the same for examples/, with their charts in PACKS=DIR
	$(PYTEST) --capture=no Tests/System/corpus/test_stack.py

cloud-configs: directory-CANVOS directory-KAIROS_DOCS install-test debug-corbel ## loads those of CANVOS=DIR and KAIROS_DOCS=DIR; also PALETTE_DOCS, YIP
	$(PYTEST) --capture=no Tests/System/corpus/test_cloud_configs.py

bmcs: directory-BMCS debug-tests ## the Redfish client against the recorded BMCs in BMCS=DIR
	CORBEL_BMCS='$(BMCS)' $(SWIFT_TESTS) --filter RedfishTests

##@ The simulator

SIMULATE := $(or $(CORBEL),.build/debug/corbel) sim

seeds: debug-corbel ## fixed seeds of each world, twice, since a seed must determine everything
	$(SIMULATE) --seeds 1..20 --twice
	$(SIMULATE) --seeds 1..2 --world mixed --twice
	$(SIMULATE) --seeds 1..2 --world dqlite --twice
	$(SIMULATE) --seeds 5..6 --world cloud --twice
	$(SIMULATE) --seeds 1..20 --world services --twice

script-test: debug-tests ## runs each script without its faults, and expects it to fail
	$(SWIFT_TESTS) --filter scriptNeedsItsFaults

# The commit's sources determine the seeds, so a failure can be repeated.
fresh-seeds: debug-corbel ## seeds that have not run before: SEEDS=200 of WORLD=one
	first=$$((16#$$(git rev-parse HEAD:Sources | cut -c 1-8))); \
	$(SIMULATE) --world $(or $(WORLD),one) --seeds $$first..$$((first + $(or $(SEEDS),200) - 1))

sim: build ## simulates with the release build: FOR=10m, from the seed FIRST=1 on
	bin/corbel sim --seeds $(or $(FIRST),1).. --for $(or $(FOR),10m)

##@ Development

tools: install-test ## installs what `swift build` and `swift test` need

coverage: install-test ## runs `make test` in a build of its own, and reports the lines that it reaches in each module
	Tools/build coverage
	rm -rf .build/coverage/profiles
	CORBEL= LLVM_PROFILE_FILE=$(CURDIR)/.build/coverage/profiles/%m.profraw Tools/test .build/coverage
	@Tools/python -m corbel_dev.coverage

format: install-lint ## formats the Swift and Python sources in place
	.build/python/bin/ruff check --select I --fix
	.build/python/bin/ruff format
	swift format format --in-place --recursive --parallel $(SWIFT_FILES)

reference: debug-tests ## regenerates the API and CLI reference in docs/reference
	UPDATE_REFERENCE=1 $(SWIFT_TESTS) --filter '^CLITests\.ReferenceTests'

api-schema: install-build ## records compatible changes of the kinds in Tests/Architecture/schema.tsv, which `make check` compares
	Tools/build only Architecture
	UPDATE_API_SCHEMA=1 Tools/test only

golden: debug-tests ## regenerates the configuration that each distribution gives its hosts, in Tests/Modules/Host/Golden
	UPDATE_GOLDEN=1 $(SWIFT_TESTS) --filter '^DistributionsTests\.ContractTests'

kubernetes-schemas: install-test ## regenerates the schemas of built-in kinds, after a change of the tests' Kubernetes
	Tools/python -m corbel_dev.kubernetes_schemas

root: install-roots ## prints a root tree of RECIPE=debian-13 for `corbel image build --from`, without a container engine
	@$(AS_ROOT) Tools/python -m corbel_dev.lab.roots '$(or $(RECIPE),debian-13)'

clean: ## removes all that was built or downloaded in this checkout
	$(if $(wildcard .build/lab corbel-demo),$(SUDO)) rm -rf --one-file-system .build bin dist corbel-demo

##@ Releases

# docs/decisions/debug-builds.md explains these options.
LINKER_OPTIONS := --no-export-dynamic --strip-debug --icf=all --defsym=icudt76_dat=__executable_start
RELEASE_BUILD := swift build -c release --static-swift-stdlib -Xswiftc -gnone -Xswiftc -use-ld=lld \
    -Xswiftc -Xfrontend -Xswiftc -function-sections $(LINKER_OPTIONS:%=-Xlinker %)

build: install-build install-helm ## release binaries in bin/: corbel, corbel-agent and helm, and bin/symbols/
	$(RELEASE_BUILD) --product corbel
	$(RELEASE_BUILD) --product corbel-agent
	install -D --target-directory bin .build/tools/helm
	mkdir -p bin/symbols
	for program in corbel corbel-agent; do \
	    objcopy --only-keep-debug .build/release/$$program bin/symbols/$$program.debug; \
	    rm -f bin/$$program; \
	    objcopy --strip-all --add-gnu-debuglink bin/symbols/$$program.debug .build/release/$$program bin/$$program; \
	done

versions: install-versions ## raises packaging/versions.json to upstream's last patches, and records their digests
	Tools/python -m corbel_dev.upstream refresh
	$(MAKE) reference

# The Ed25519 key that signs a release.
SIGNING_KEY ?= $(HOME)/.config/corbel/signing.key

# A test's release needs neither upstream's servers nor supported versions.
release: export IS_RELEASE = 1
release: ## an archive, Debian packages, an OCI image, SBOMs and signed checksums in dist/; STARTER=1 adds the starter bundle
	@! git status --porcelain | grep . >&2 || { echo 'A release is made from a commit. Commit these first.' >&2; exit 1; }
	$(MAKE) $(if $(IS_RELEASE),supported-versions) signing-key build docs
	packaging/build-archive
	$(MAKE) hub-packages sboms
	$(if $(STARTER),$(MAKE) starter-bundle)
	cd dist; sha256sum corbel* symbols/* | tee SHA256SUMS
	$(MAKE) signature

supported-versions:
	Tools/python -m corbel_dev.upstream check

signing-key:
	@openssl pkey -in '$(SIGNING_KEY)' -noout -text_pub 2> /dev/null | grep -q ED25519 || { \
	    echo 'error: $(SIGNING_KEY) is no Ed25519 key. Name one with SIGNING_KEY=FILE, or create one:' \
	        'openssl genpkey -algorithm ed25519 -out FILE' >&2; exit 1; }

signature:
	openssl pkeyutl -sign -rawin -inkey '$(SIGNING_KEY)' -in dist/SHA256SUMS -out dist/SHA256SUMS.sig
	openssl pkey -in '$(SIGNING_KEY)' -pubout -out dist/release.pub

sboms: install-sbom
	packaging/build-sboms dist

# INIT has options of `corbel init`, such as mirrors.
starter-bundle: install-release
	version=$$(bin/corbel version --client); \
	$(AS_ROOT) packaging/starter/bundle bin/corbel "dist/corbel-starter-$${version##* }.tar" $(INIT)

# The part of a release that needs root and Debian's archive.
hub-packages: install-release
	version=$$(bin/corbel version --client); \
	SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct) packaging/build-deb bin .build/THIRD-PARTY-LICENSES "$${version##* }" dist
	$(AS_ROOT) packaging/build-image dist/corbel_*.deb > "dist/$$(basename dist/*.tar.gz .tar.gz).oci.tar"

release-test: ## makes a release with a key for tests, then checks it and runs the hub from its package and its image
	mkdir -p .build; openssl genpkey -algorithm ed25519 -out .build/test-release.key
	$(MAKE) release IS_RELEASE= SIGNING_KEY=.build/test-release.key
	$(AS_ROOT) Tests/System/release/check dist

##@ Benchmarks

bench: install-benchmarks build ## the hub beside an etcd on the same disk
	Tools/python -m System.bench.bench bin/corbel

bench-registry: install-benchmarks build ## pushes and pulls 1 GB at the hub and at docker-registry
	Tools/python -m System.bench.registry bin/corbel $(PROGRAMS)/docker-registry/usr/bin/docker-registry

# Sizes do not depend on optimisation, so the debug build will do.
bench-delta: install-benchmarks debug-programs ## the downloads of a Debian security update and of Kubernetes, beside other tools
	$(AS_ROOT) Tools/python -m System.bench.delta $(or $(CORBEL),.build/debug/corbel) $(or $(CORBEL_AGENT),.build/debug/corbel-agent)

bench-rehearsal: build ## plans and rehearsals in a fleet of a thousand clusters
	Tools/python -m System.bench.rehearsal bin/corbel

# CORBEL names another program than the release build. BENCH has the script's options, such as `--clusters 500`.
bench-console: docs $(if $(CORBEL),,build) ## every page of the console with 15,000 hosts in 5,000 clusters
	Tools/python -m System.bench.console $(or $(CORBEL),bin/corbel) $(BENCH)

# The sites of several hubs need a bucket.
bench-fleet: install-benchmarks $(if $(filter --hubs%,$(BENCH)),install-s3) $(if $(CORBEL),,build) ## what 15,000 connected hosts cost the hub
	cd Tests/System/bench/fleet; go build -buildvcs=false -o $(CURDIR)/.build/tools/fleet-generator
	Tools/python -m System.bench.fleet $(or $(CORBEL),bin/corbel) $(CURDIR)/.build/tools/fleet-generator $(BENCH)
