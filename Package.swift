// swift-tools-version: 6.2
import PackageDescription

// `Tools/build` sets these variables, and gives each kind of build a folder of its own.
let testedModule = Context.environment["CORBEL_ONLY"]
let measuresCoverage = Context.environment["CORBEL_COVERAGE"] != nil

// Warnings are errors only up to the compiler of `.swift-version`. A later one may have new warnings.
#if compiler(<6.3.2)
    let warningLevel = WarningLevel.error
#else
    let warningLevel = WarningLevel.warning
#endif

// The settings of every target: imports that are part of a file's interface are marked as such, and existential types
// are written with `any`.
let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: warningLevel),
]

// Tests and the simulator run the deciding code thousands of times. Optimised in debug builds too, it takes a tenth
// of the time (see `docs/decisions/debug-builds.md`).
let optimised = settings + (testedModule == nil ? [.unsafeFlags(["-O"], .when(configuration: .debug))] : [])

// A target is declared by its folder, such as "Core/PKI". In `Sources`, the first part of the folder is the layer.
func name(of folder: String) -> String { String(folder.split(separator: "/").last ?? "") }

func module(
    _ folder: String, _ dependencies: [Target.Dependency] = [], resources: [Resource] = [],
    settings: [SwiftSetting] = settings
) -> Target {
    .target(
        name: name(of: folder), dependencies: dependencies, path: "Sources/\(folder)", resources: resources,
        swiftSettings: settings)
}

func program(_ folder: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name(of: folder), dependencies: dependencies, path: "Sources/\(folder)", swiftSettings: settings)
}

// SwiftPM looks for tests in the index, so the tests need one even in a build that has no other.
let testIndex: [SwiftSetting] =
    Context.environment["TEST_INDEX"].map { [.unsafeFlags(["-index-store-path", $0, "-index-ignore-system-modules"])] }
    ?? []

func tests(_ folder: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(
        name: name(of: folder), dependencies: dependencies, path: "Tests/\(folder)", swiftSettings: settings + testIndex
    )
}

// A library for tests.
func support(_ folder: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name(of: folder), dependencies: dependencies, path: "Tests/\(folder)", swiftSettings: settings)
}

// Third-party products. Each is owned by exactly one module; `docs/decisions/` explains why it is used.
let yams = Target.Dependency.product(name: "Yams", package: "Yams")  // for its module CYaml, which is libyaml
let grdb = Target.Dependency.product(name: "GRDB", package: "GRDB.swift")
let hummingbirdCore = Target.Dependency.product(name: "HummingbirdCore", package: "hummingbird")
let asyncHTTPClient = Target.Dependency.product(name: "AsyncHTTPClient", package: "async-http-client")
let x509 = Target.Dependency.product(name: "X509", package: "swift-certificates")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let cryptoExtras = Target.Dependency.product(name: "CryptoExtras", package: "swift-crypto")
let swiftASN1 = Target.Dependency.product(name: "SwiftASN1", package: "swift-asn1")
let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let dequeModule = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let serviceLifecycle = Target.Dependency.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let unixSignals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let subprocess = Target.Dependency.product(name: "Subprocess", package: "swift-subprocess")
let system = Target.Dependency.product(name: "SystemPackage", package: "swift-system")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let nioFoundation = Target.Dependency.product(name: "NIOFoundationEssentialsCompat", package: "swift-nio")
let nioHTTP2 = Target.Dependency.product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioHPACK = Target.Dependency.product(name: "NIOHPACK", package: "swift-nio-http2")
let nioTLS = Target.Dependency.product(name: "NIOTLS", package: "swift-nio")
let nioWebSocket = Target.Dependency.product(name: "NIOWebSocket", package: "swift-nio")
let nioCompression = Target.Dependency.product(name: "NIOHTTPCompression", package: "swift-nio-extras")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
// The system's Expat, and its zlib and libzstd.
let expat = Target.Dependency.target(name: "CExpat")
let compression = Target.Dependency.target(name: "CCompression")
let nioSSL = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl")

let package = Package(
    name: "corbel",
    dependencies: [
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        .package(url: "https://github.com/groue/GRDB.swift", exact: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
        .package(url: "https://github.com/apple/swift-certificates", exact: "1.21.1"),
        .package(url: "https://github.com/apple/swift-crypto", exact: "4.5.2"),
        .package(url: "https://github.com/apple/swift-asn1", exact: "1.7.4"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-collections.git", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
        .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-extras.git", exact: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),

        // What the packages above depend on. Without these pins, two builds of one commit could differ.
        .package(url: "https://github.com/apple/swift-algorithms.git", exact: "1.2.1"),
        .package(url: "https://github.com/apple/swift-async-algorithms.git", exact: "1.1.4"),
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-configuration.git", exact: "1.4.0"),
        .package(url: "https://github.com/apple/swift-distributed-tracing.git", exact: "1.7.3"),
        .package(url: "https://github.com/apple/swift-http-structured-headers.git", exact: "1.7.0"),
        .package(url: "https://github.com/apple/swift-metrics.git", exact: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio-transport-services.git", exact: "1.28.0"),
        .package(url: "https://github.com/apple/swift-numerics.git", exact: "1.1.1"),
        .package(url: "https://github.com/apple/swift-service-context.git", exact: "1.5.1"),
    ],
    targets: [
        module("Core/APICore", settings: optimised),
        .systemLibrary(name: "CCompression", path: "Sources/Core/CCompression"),
        .systemLibrary(name: "CExpat", path: "Sources/Core/CExpat"),
        module("Core/Components", ["CorbelAPI", "Effects", logging]),
        module("Core/CorbelAPI", ["APICore"], settings: optimised),
        module("Core/Daemon", ["APICore", "Effects", "EffectsLinux", logging, serviceLifecycle]),
        module("Core/Digests", ["APICore", crypto]),
        module("Core/Effects", ["APICore"]),
        module("Core/EffectsLinux", ["APICore", "Effects", subprocess, system, unixSignals]),
        module("Core/HTML"),
        module(
            "Core/Networking",
            [
                "APICore", "Effects", asyncHTTPClient, nioCompression, nioCore, nioFoundation, nioHTTP1, nioPosix,
                nioSSL, nioWebSocket,
            ]),
        module("Core/PKI", ["APICore", "Digests", "Effects", crypto, cryptoExtras, swiftASN1, x509]),
        module("Core/XML", ["APICore", expat]),
        module("Core/YAML", ["APICore", yams]),

        module("Kubernetes/APIMachinery", ["CorbelAPI"]),
        module(
            "Kubernetes/APIServer",
            ["CorbelAPI", "Components", "Effects", "APIMachinery", "ResourceClient", "ResourceStore", logging]),
        module("Kubernetes/ControlLoop", ["CorbelAPI"], settings: optimised),
        module(
            "Kubernetes/ControllerRuntime",
            ["CorbelAPI", "Effects", "APIMachinery", "ControlLoop", "ResourceClient", logging]),
        module(
            "Kubernetes/HTTPServer",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "APIServer", httpTypes, hummingbirdCore,
                logging, nioCore, nioHPACK, nioHTTP1, nioHTTP2, nioPosix, nioSSL, nioTLS, serviceLifecycle,
            ]),
        module("Kubernetes/KubeClient", ["CorbelAPI", "Effects", "APIMachinery", "ResourceClient"]),
        module("Kubernetes/ResourceClient", ["CorbelAPI", "Effects", "APIMachinery", logging]),
        module("Kubernetes/ResourceStore", ["APICore", dequeModule]),
        module("Kubernetes/Etcd", ["APICore", "Effects", "ResourceStore"]),
        module("Kubernetes/StoreEtcd", ["APICore", "Effects", "Etcd", "ResourceStore", logging]),
        module("Kubernetes/StoreSQLite", ["APICore", "Effects", "EffectsLinux", "ResourceStore", grdb]),
        module(
            "Kubernetes/WebUI", ["CorbelAPI", "Digests", "Effects", "HTML", "APIMachinery", "APIServer"],
            resources: [
                .embedInCode("Assets/components.css"), .embedInCode("Assets/console.css"),
                .embedInCode("Assets/console.js"), .embedInCode("Assets/forms.css"), .embedInCode("Assets/hosts.css"),
                .embedInCode("Assets/icon.svg"), .embedInCode("Assets/live.js"),
            ]),

        module("Content/Bundles", ["CorbelAPI", "Digests", "Effects", "PKI", "ContentStore", "ImageFormat", "OCI"]),
        module("Content/ContentStore", ["APICore", "Digests", "Effects", "OCI"]),
        module("Content/Helm", ["CorbelAPI", "Effects", "EffectsLinux", "YAML", "OCI", "Workers"]),
        module(
            "Content/ImageFormat", ["CorbelAPI", "Digests", "Effects", "PKI", "ContentStore", "OCI", compression],
            settings: optimised),
        module("Content/Workers", ["CorbelAPI", "Effects", "EffectsLinux"]),
        module("Content/OCI", ["APICore", "Digests"]),
        module(
            "Content/Packs",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "YAML", "ContentStore", "Helm", "OCI",
                "RegistryClient", "Workers",
            ]),
        module(
            "Content/Registry",
            ["CorbelAPI", "Digests", "Effects", "APIServer", "ResourceStore", "ContentStore", "OCI", "Storage"]),
        module("Content/RegistryClient", ["APICore", "Effects", "ContentStore", "OCI"]),
        module("Content/Snapshots", ["CorbelAPI", "Effects", "PKI", "ContentStore", "OCI", "Storage", compression]),
        module("Content/Storage", ["CorbelAPI", "Digests", "Effects", "XML", "ContentStore"]),

        module("Cluster/Alerts", ["CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "Reports"]),
        module(
            "Cluster/ClusterControllers",
            ["CorbelAPI", "Digests", "APIMachinery", "ControlLoop", "OCI", "Disruption", "Revisions", "Distributions"],
            settings: optimised),
        module("Cluster/Disruption", ["CorbelAPI", "ControlLoop"], settings: optimised),
        module(
            "Cluster/EdgeClusterController",
            [
                "CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "FleetRollouts", "HubSync",
                "Revisions", "CloudConfig", "Distributions",
            ],
            settings: optimised),
        module(
            "Cluster/FleetRollouts",
            ["CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "Reports", "Revisions"],
            settings: optimised),
        module(
            "Cluster/HubSync", ["CorbelAPI", "Digests", "ControlLoop", "ClusterControllers", "Revisions"],
            settings: optimised),
        module("Cluster/ObjectChecks", ["CorbelAPI", "APIMachinery", "Revisions", "Distributions"]),
        module(
            "Cluster/Operations",
            [
                "CorbelAPI", "Effects", "PKI", "YAML", "APIMachinery", "ControlLoop", "ControllerRuntime", "KubeClient",
                "ResourceClient", "Bundles", "ContentStore", "OCI", "Packs", "Snapshots", "ClusterControllers",
                "HubSync", "Planning", "Reports", "Revisions",
            ]),
        module(
            "Cluster/Planning",
            [
                "CorbelAPI", "Digests", "Effects", "YAML", "APIMachinery", "ResourceClient", "ContentStore",
                "ImageFormat", "OCI", "ClusterControllers", "Disruption", "EdgeClusterController", "Profiles",
                "Reports", "Revisions",
            ]),
        module(
            "Cluster/Profiles",
            [
                "CorbelAPI", "Digests", "YAML", "APIMachinery", "OCI", "ObjectChecks", "Revisions", "CloudConfig",
                "Distributions",
            ]),
        module("Cluster/Providers", ["CorbelAPI", "Effects", "PKI", "XML", "Storage"]),
        module("Cluster/Reports", ["CorbelAPI", "YAML", "APIMachinery", "ClusterControllers", "Revisions"]),
        module(
            "Cluster/Revisions", ["CorbelAPI", "Digests", "APIMachinery", "Disruption", "Distributions"],
            settings: optimised),
        module("Cluster/VirtualMachines", ["CorbelAPI", "APIMachinery"]),
        module("Cluster/VolumeBackups", ["CorbelAPI", "APIMachinery", "ClusterControllers"]),
        module(
            "Cluster/Provisioning",
            [
                "CorbelAPI", "Components", "Effects", "APIMachinery", "ControlLoop", "ControllerRuntime",
                "ResourceClient",
                "ClusterControllers", "Providers", "Revisions", logging,
            ]),

        module("Host/CloudConfig", ["CorbelAPI", "APIMachinery"]),
        module(
            "Host/CloudConfigRunner",
            ["CorbelAPI", "Digests", "Effects", "CloudConfig", "HostDisk", "HostStateMachine", "HostStorage", logging]),
        module(
            "Host/ContentDistribution",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "APIServer", "HTTPServer", "ResourceClient",
                "ContentStore",
                "ImageFormat", "OCI", "Registry", "RegistryClient", "ClusterControllers", "HubSync", "Revisions",
                "Components", "Distributions", "HostStateMachine", "HostStorage", "HubConnection", "SiteServices",
                logging,
            ]),
        module("Host/Datastores", ["CorbelAPI", "Effects", "Etcd", "Distributions", "HostStateMachine"]),
        module("Host/Distributions", ["CorbelAPI", "APIMachinery", "HostStateMachine"]),
        module(
            "Host/HostAgent",
            [
                "CorbelAPI", "APICore", "Digests", "Effects", "PKI", "APIMachinery", "APIServer", "ControlLoop",
                "KubeClient", "ResourceClient", "WebUI", "ContentStore", "ImageFormat", "OCI", "Registry", "Snapshots",
                "ClusterControllers", "Disruption", "HubSync", "Revisions", "Components", "CloudConfig",
                "CloudConfigRunner", "ContentDistribution", "Datastores", "Distributions", "HostBackups",
                "HostInstaller", "HostStateMachine", "HostStorage", "HubConnection", "LocalHubs", "LocalUI",
                "NetworkInstall", "Providers", "RegistryClient", "SiteServices", logging,
            ]),
        module(
            "Host/HostBackups",
            [
                "CorbelAPI", "Effects", "PKI", "APIMachinery", "ResourceClient", "ContentStore", "OCI",
                "RegistryClient", "Snapshots", "ClusterControllers", "Disruption", "Revisions", "VolumeBackups",
                "Components",
                "Datastores", "Distributions", "HostStateMachine", "HostStorage", "HubConnection", "SiteServices",
                logging,
            ]),
        module("Host/HostDisk", ["CorbelAPI", "Digests", "Effects", "HostStateMachine"]),
        module(
            "Host/HostInstaller",
            [
                "CorbelAPI", "Effects", "PKI", "Bundles", "OCI", "Registry", "CloudConfig", "CloudConfigRunner",
                "ContentDistribution", "HostDisk", "HostStorage", "LocalHubs", "LocalUI", logging,
            ]),
        module(
            "Host/NetworkInstall",
            ["APICore", "Effects", "APIServer", "HTTPServer", "ContentStore", "OCI", "Registry", logging]),
        module("Host/HostLinux", ["CorbelAPI", "Digests", "Effects", "HostDisk", "HostStateMachine"]),
        module("Host/HostStateMachine", ["CorbelAPI", "Disruption"], settings: optimised),
        module(
            "Host/HostStorage",
            [
                "CorbelAPI", "Effects", "PKI", "APIMachinery", "Disruption", "CloudConfig", "Datastores",
                "Distributions", "HostDisk", "HostStateMachine", "LocalUI", logging,
            ]),
        module(
            "Host/HubConnection",
            [
                "CorbelAPI", "Digests", "Effects", "PKI", "APIMachinery", "KubeClient", "ResourceClient", "Snapshots",
                "HubSync", "Components", "HostStateMachine", "HostStorage", logging,
            ]),
        module(
            "Host/ImageBuilder",
            [
                "CorbelAPI", "Digests", "Effects", "PKI", "ImageFormat", "OCI", "CloudConfig", "Distributions",
                "HostDisk", "HostStateMachine",
            ],
            resources: [
                .embedInCode("Assets/agent-image"),
                .embedInCode("Assets/agent-mode"), .embedInCode("Assets/agent-mode.conf"),
                .embedInCode("Assets/corbel-boot.service"), .embedInCode("Assets/corbel-site.service"),
                .embedInCode("Assets/corbel-chronyd.service"),
                .embedInCode("Assets/cis-modprobe.conf"), .embedInCode("Assets/cis-sshd.conf"),
                .embedInCode("Assets/cis-sysctl.conf"), .embedInCode("Assets/fips-sshd.conf"),
                .embedInCode("Assets/lvmlocal.conf"), .embedInCode("Assets/multipath.conf"),
                .embedInCode("Assets/container-scope.conf"), .embedInCode("Assets/containerd-config.toml"),
                .embedInCode("Assets/containerd-hosts.toml"), .embedInCode("Assets/corbel-agent.service"),
                .embedInCode("Assets/corbel-hub.service"), .embedInCode("Assets/corbel-hub-store.service"),
                .embedInCode("Assets/corbel-mirror.service"), .embedInCode("Assets/corbel-mirror.socket"),
                .embedInCode("Assets/erase-data"),
                .embedInCode("Assets/corbel-images.service"), .embedInCode("Assets/corbel-stage-boot.service"),
                .embedInCode("Assets/corbel-stage-fs.service"), .embedInCode("Assets/corbel-stage-network.service"),
                .embedInCode("Assets/dhcp.network"), .embedInCode("Assets/emergency.conf"),
                .embedInCode("Assets/fstab"), .embedInCode("Assets/grub.cfg"), .embedInCode("Assets/hostname"),
                .embedInCode("Assets/import-images"), .embedInCode("Assets/init.sh"),
                .embedInCode("Assets/installer-grub.cfg"), .embedInCode("Assets/kubelet-kubeadm.conf"),
                .embedInCode("Assets/kubelet.service"), .embedInCode("Assets/kubernetes-image"),
                .embedInCode("Assets/modules-load.conf"), .embedInCode("Assets/networkd.conf"),
                .embedInCode("Assets/proxy.conf"), .embedInCode("Assets/restart-if-stuck"),
                .embedInCode("Assets/sleep.conf"), .embedInCode("Assets/stages"),
                .embedInCode("Assets/start-installer"), .embedInCode("Assets/start-system"),
                .embedInCode("Assets/sysctl.conf"), .embedInCode("Assets/tmpfiles-cni.conf"),
                .embedInCode("Assets/tmpfiles-kubelet.conf"), .embedInCode("Assets/wait-online.conf"),
                .embedInCode("Assets/watchdog.conf"), .embedInCode("Assets/early-mount.conf"),
                .embedInCode("Assets/encrypted-data"), .embedInCode("Assets/initrd.sh"),
                .embedInCode("Assets/signed-grub.cfg"), .embedInCode("Assets/signed-system"),
                .embedInCode("Assets/start-slot"), .embedInCode("Assets/persistent-paths"),
                .embedInCode("Assets/resolved.conf"), .embedInCode("Assets/mirror"), .embedInCode("Assets/boot-loader"),
                .embedInCode("Assets/corbel-boot-loader.service"),
            ]),
        module(
            "Host/LocalHubs",
            [
                "CorbelAPI", "Digests", "Effects", "PKI", "APIMachinery", "APIServer", "KubeClient", "ResourceClient",
                "WebUI", "Bundles", "Disruption", "HubSync", "Components", "CloudConfig", "Distributions", "HostDisk",
                "HostStateMachine", "HostStorage", "HubConnection", "LocalUI", logging,
            ]),
        module(
            "Host/SiteServices",
            [
                "CorbelAPI", "Effects", "PKI", "APIMachinery", "APIServer", "ControlLoop",
                "ControllerRuntime",
                "HTTPServer", "KubeClient", "ResourceClient", "ClusterControllers", "HubSync", "Providers",
                "Provisioning", "Revisions", "Components", "Distributions", "HostStateMachine", "HostStorage",
                "HubConnection", logging,
            ]),
        module(
            "Host/LocalUI",
            [
                "CorbelAPI", "Digests", "Effects", "HTML", "PKI", "APIMachinery", "APIServer", "HTTPServer", "WebUI",
                "OCI", "HubSync", "Revisions", "CloudConfig", logging,
            ], resources: [.embedInCode("Assets/upload.js")]),

        module("Hub/Accounts", ["CorbelAPI", "Effects", "APIMachinery", "ResourceClient"]),
        module("Hub/Administration", ["CorbelAPI", "Effects", "Audit"]),
        module("Hub/Audit", ["CorbelAPI", "Digests", "Effects", "PKI", "APIServer", logging]),
        module(
            "Hub/Console",
            [
                "CorbelAPI", "Digests", "Effects", "HTML", "PKI", "YAML", "APIMachinery", "APIServer", "KubeClient",
                "ResourceClient", "WebUI", "Bundles", "ContentStore", "OCI", "Packs", "RegistryClient", "Snapshots",
                "Workers", "ClusterControllers", "HubSync", "Operations", "Planning", "Profiles", "Reports",
                "Revisions", "VirtualMachines", "CloudConfig", "Accounts", "Administration", "Audit", "Diagnostics",
                "HostRegistration",
            ],
            resources: [
                .embedInCode("Assets/audit.css"), .embedInCode("Assets/clusters.css"),
                .embedInCode("Assets/clusters.js"), .embedInCode("Assets/diff.css"), .embedInCode("Assets/fleet.css"),
                .embedInCode("Assets/layers.css"), .embedInCode("Assets/profiles.css"),
                .embedInCode("Assets/profiles.js"), .embedInCode("Assets/updates.css"),
                .embedInCode("Assets/charts.js"), .embedInCode("Assets/streams.js"),
                .embedInCode("Assets/workloads.css"),
            ]),
        module(
            "Hub/Diagnostics",
            [
                "CorbelAPI", "Effects", "APIMachinery", "ResourceClient", "OCI", "ClusterControllers", "Reports",
                "Administration", "HostRegistration",
            ]),
        module(
            "Hub/Forecasts",
            [
                "CorbelAPI", "Components", "Effects", "APIMachinery", "APIServer", "ControllerRuntime",
                "ResourceClient", "ContentStore", "ImageFormat", "OCI", "ClusterControllers", "FleetRollouts",
                "ObjectChecks", "Planning", "Reports", "Revisions", "HostRegistration", logging,
            ]),
        module(
            "Hub/HostRegistration",
            [
                "CorbelAPI", "Components", "Effects", "PKI", "APIMachinery", "APIServer", "ControlLoop",
                "ControllerRuntime",
                "ResourceClient", "ResourceStore", "HubSync", "Provisioning", logging,
            ]),
        module(
            "Hub/Hub",
            [
                "CorbelAPI", "Components", "Daemon", "Digests", "Effects", "EffectsLinux", "Networking", "PKI", "YAML",
                "APIMachinery", "APIServer", "ControlLoop", "ControllerRuntime", "HTTPServer", "KubeClient",
                "Etcd", "ResourceClient", "ResourceStore", "StoreEtcd", "StoreSQLite", "Bundles", "ContentStore",
                "Helm", "ImageFormat", "OCI",
                "Packs", "Registry", "RegistryClient", "Snapshots", "Storage", "Workers", "Alerts",
                "ClusterControllers",
                "EdgeClusterController", "FleetRollouts", "HubSync", "Operations", "Planning", "Profiles", "Providers",
                "Provisioning", "Reports", "Revisions", "ImageBuilder", "Accounts", "Administration", "Audit",
                "Console", "Forecasts", "History", "HostRegistration", "HubRegistry", "HubStorage", "Identity",
                "Notifications", "SiteGateway", logging,
            ]),
        module(
            "Hub/HubRegistry",
            [
                "CorbelAPI", "Components", "Effects", "PKI", "APIMachinery", "APIServer", "ResourceClient", "Bundles",
                "ContentStore",
                "ImageFormat", "OCI", "Registry", "Workers", "ClusterControllers", "Revisions", "Administration",
                "HostRegistration", logging,
            ]),
        module(
            "Hub/HubStorage",
            [
                "CorbelAPI", "Components", "Digests", "Effects", "EffectsLinux", "Networking", "PKI", "YAML",
                "APIServer",
                "ControlLoop", "KubeClient", "ResourceClient", "ResourceStore", "StoreEtcd", "StoreSQLite",
                "ContentStore", "OCI", "Registry", "Storage", "Workers", "HubSync", "Accounts", "Administration",
                "Console",
                logging,
            ]),
        module(
            "Hub/History",
            [
                "CorbelAPI", "Components", "Effects", "APIServer", "ControllerRuntime", "ResourceClient",
                "ContentStore", "OCI", "ClusterControllers", "Planning", "HostRegistration", logging,
            ]),
        module(
            "Hub/SiteGateway",
            [
                "CorbelAPI", "Components", "Digests", "Effects", "Networking", "APIMachinery", "APIServer",
                "KubeClient",
                "ResourceClient", "HubSync", "Operations", "Reports", "History", "HostRegistration", logging,
            ]),
        module("Hub/Notifications", ["CorbelAPI", "Effects", "APIMachinery", "ResourceClient", "Alerts", logging]),
        module(
            "Hub/Identity",
            [
                "CorbelAPI", "Components", "Digests", "Effects", "Networking", "PKI", "APIMachinery", "APIServer",
                "ResourceClient",
                "ResourceStore", "Accounts", logging,
            ]),

        module("Simulation/SimulationRunner", ["CorbelAPI", "Effects", "Reports", "Revisions", "Simulator"]),
        module(
            "Simulation/Simulator",
            [
                "CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "EdgeClusterController",
                "FleetRollouts", "HubSync", "Revisions", "HostStateMachine",
            ], settings: optimised),

        module(
            "Programs/CLI",
            [
                "CorbelAPI", "Daemon", "Digests", "Effects", "EffectsLinux", "Networking", "PKI", "YAML",
                "APIMachinery", "KubeClient", "ResourceClient", "Bundles", "ContentStore", "Helm", "ImageFormat", "OCI",
                "Packs", "Registry", "RegistryClient", "Snapshots", "Storage", "Workers", "ClusterControllers",
                "HubSync",
                "Operations", "Planning", "Profiles", "Reports", "Revisions", "CloudConfig", "Distributions",
                "HostDisk", "ImageBuilder", "NetworkInstall", "Accounts", "Administration", "Audit", "Diagnostics",
                "Forecasts",
                "HostRegistration", "Hub", "HubStorage", "Identity", "SimulationRunner", "Simulator", "Kubeconfig",
                argumentParser, logging,
            ]),
        module(
            "Programs/Kubeconfig",
            ["CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "YAML", "APIMachinery", "Reports"]),
        program("Programs/corbel", ["CLI", argumentParser]),
        program(
            "Programs/corbel-agent",
            [
                "CorbelAPI", "Daemon", "Effects", "EffectsLinux", "Networking", "CloudConfig", "CloudConfigRunner",
                "HostAgent", "HostInstaller", "HostLinux", "HostStorage", "LocalHubs", logging,
            ]),

        support("Support/ClientConformance", ["CorbelAPI", "APIMachinery", "ResourceClient"]),
        support(
            "Support/ControllerTestSupport",
            [
                "CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "EdgeClusterController",
                "FleetRollouts", "HubSync", "Revisions",
            ]),
        support("Support/StoreConformance", ["CorbelAPI", "ResourceStore"]),
        support(
            "Support/TestKubernetes",
            ["CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "KubeClient", "TestSupport"]),
        support("Support/TestSupport", ["CorbelAPI", "Effects", "EffectsLinux"]),
        support("Support/TestImages", ["CorbelAPI", "Effects", "EffectsLinux", "ImageFormat", "OCI", "TestSupport"]),

        support(
            "Fuzz/FuzzTargets",
            [
                "CorbelAPI", "Effects", "PKI", "YAML", "APIMachinery", "OCI", "Profiles", "CloudConfig", "ContentStore",
                "Etcd", "HubSync", "Identity", "KubeClient", "Providers", "RegistryClient", "Storage",
                "ResourceClient", "Packs", "Reports", "Workers", cryptoExtras, logging,
            ]),
        tests("Fuzz/FuzzTests", ["CorbelAPI", "FuzzTargets"]),
        tests("Architecture/ArchitectureTests", ["CorbelAPI"]),
        tests("Modules/Core/ComponentsTests", ["CorbelAPI", "Effects", "Components", "TestSupport", logging]),
        tests("Modules/Core/CorbelAPITests", ["CorbelAPI", "TestSupport"]),
        tests("Modules/Core/DaemonTests", ["CorbelAPI", "Daemon", "Effects", "TestSupport", logging]),
        tests("Modules/Core/DigestsTests", ["Digests"]),
        tests("Modules/Core/EffectsLinuxTests", ["CorbelAPI", "Effects", "EffectsLinux", "TestSupport", system]),
        tests("Modules/Core/EffectsTests", ["CorbelAPI", "Effects", "TestSupport"]),
        tests("Modules/Core/HTMLTests", ["HTML"]),
        tests(
            "Modules/Core/NetworkingTests",
            ["Effects", "Networking", "TestSupport", "CorbelAPI", "EffectsLinux", nioCore, nioEmbedded, nioPosix]),
        tests(
            "Modules/Core/PKITests",
            ["CorbelAPI", "Digests", "Effects", "EffectsLinux", "PKI", "TestSupport", crypto, cryptoExtras]),
        tests("Modules/Core/XMLTests", ["XML"]),
        tests("Modules/Core/YAMLTests", ["CorbelAPI", "YAML"]),
        tests("Modules/Kubernetes/APIMachineryTests", ["CorbelAPI", "APIMachinery"]),
        tests(
            "Modules/Kubernetes/APIServerTests",
            [
                "CorbelAPI", "Effects", "APIMachinery", "APIServer", "ResourceClient", "ResourceStore",
                "ClientConformance", "TestSupport", logging,
            ]),
        tests("Modules/Kubernetes/ControlLoopTests", ["CorbelAPI", "ControlLoop"]),
        tests(
            "Modules/Kubernetes/ControllerRuntimeTests",
            [
                "CorbelAPI", "Effects", "APIMachinery", "APIServer", "ControlLoop", "ControllerRuntime",
                "ResourceClient", "ResourceStore", "ClusterControllers", "TestSupport", logging,
            ]),
        tests(
            "Modules/Kubernetes/HTTPServerTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "APIServer", "HTTPServer",
                "ResourceClient", "ResourceStore", "TestSupport", logging, nioCore, nioEmbedded, nioHPACK, nioHTTP2,
                nioPosix,
            ]),
        tests(
            "Modules/Kubernetes/ResourceStoreTests", ["CorbelAPI", "ResourceStore", "StoreConformance", "TestSupport"]),
        tests(
            "Modules/Kubernetes/StoreEtcdTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "Etcd", "ResourceStore", "StoreEtcd",
                "StoreConformance",
                "TestSupport", logging,
            ]),
        tests(
            "Modules/Kubernetes/StoreSQLiteTests",
            ["CorbelAPI", "ResourceStore", "StoreSQLite", "StoreConformance", "TestSupport", grdb]),
        tests(
            "Modules/Content/BundlesTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "Bundles", "ContentStore", "OCI", "Registry",
                "TestSupport",
            ]),
        tests("Modules/Content/HelmTests", ["CorbelAPI", "Effects", "EffectsLinux", "Helm", "TestSupport", "Workers"]),
        tests(
            "Modules/Content/ImageFormatTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "ContentStore", "ImageFormat", "OCI", "TestImages",
                "TestSupport",
            ]),
        tests(
            "Modules/Content/PacksTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "YAML", "ContentStore", "Helm", "OCI", "Packs", "Registry",
                "TestSupport", "Workers", "Networking",
            ]),
        tests(
            "Modules/Content/RegistryClientTests",
            ["CorbelAPI", "Effects", "ContentStore", "OCI", "RegistryClient", "TestSupport"]),
        tests(
            "Modules/Content/RegistryTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "APIServer", "ResourceStore", "ContentStore", "OCI", "Registry",
                "TestSupport",
            ]),
        tests(
            "Modules/Content/SnapshotsTests",
            ["CorbelAPI", "Effects", "EffectsLinux", "PKI", "Snapshots", "TestSupport", "ContentStore"]),
        tests("Modules/Cluster/AlertsTests", ["CorbelAPI", "ControlLoop", "Alerts"]),
        tests(
            "Modules/Cluster/ClusterControllersTests",
            [
                "CorbelAPI", "Digests", "APIMachinery", "ControlLoop", "ClusterControllers", "EdgeClusterController",
                "HubSync", "Revisions", "ControllerTestSupport", "Disruption",
            ]),
        tests("Modules/Cluster/VirtualMachinesTests", ["CorbelAPI", "VirtualMachines"]),
        tests("Modules/Cluster/VolumeBackupsTests", ["CorbelAPI", "VolumeBackups"]),
        tests("Modules/Cluster/DisruptionTests", ["CorbelAPI", "ControlLoop", "Disruption"]),
        tests(
            "Modules/Cluster/EdgeClusterControllerTests",
            [
                "CorbelAPI", "ControlLoop", "ClusterControllers", "EdgeClusterController", "HubSync", "Revisions",
                "ControllerTestSupport",
            ]),
        tests(
            "Modules/Cluster/HubSyncTests",
            ["CorbelAPI", "ControlLoop", "ClusterControllers", "HubSync", "ControllerTestSupport", "Revisions"]),
        tests(
            "Modules/Cluster/ObjectChecksTests",
            [
                "CorbelAPI", "YAML", "APIMachinery", "KubeClient", "ResourceClient", "ObjectChecks", "Revisions",
                "TestKubernetes", "TestSupport",
            ]),
        tests(
            "Modules/Cluster/PlanningTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "YAML", "ContentStore", "ImageFormat", "OCI", "Registry",
                "Operations", "Planning", "Profiles", "Reports", "Revisions", "TestSupport",
            ]),
        tests(
            "Modules/Cluster/ProfilesTests",
            [
                "CorbelAPI", "YAML", "APIMachinery", "KubeClient", "ResourceClient", "ClusterControllers", "Profiles",
                "Reports", "Revisions", "Distributions", "HostStateMachine", "TestKubernetes", "TestSupport",
            ]),
        tests(
            "Modules/Cluster/ProvidersTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "KubeClient", "Providers", "Provisioning",
                "TestSupport", cryptoExtras, logging,
            ]),
        tests("Modules/Cluster/ReportsTests", ["CorbelAPI", "Reports"]),
        tests("Modules/Cluster/FleetRolloutsTests", ["CorbelAPI", "ControlLoop", "FleetRollouts", "Reports"]),
        tests("Modules/Cluster/RevisionsTests", ["CorbelAPI", "Reports", "Revisions"]),
        tests("Modules/Host/CloudConfigTests", ["CorbelAPI", "YAML", "CloudConfig"]),
        tests(
            "Modules/Host/DatastoresTests",
            ["CorbelAPI", "Effects", "Datastores", "Distributions", "HostStateMachine", "TestSupport"]),
        tests("Modules/Host/DistributionsTests", ["CorbelAPI", "Distributions", "HostStateMachine"]),
        tests(
            "Modules/Host/HostAgentTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "APIMachinery", "APIServer", "ControlLoop",
                "ControllerRuntime", "HTTPServer", "KubeClient", "ResourceClient", "ResourceStore", "WebUI", "Bundles",
                "ContentStore", "ImageFormat", "OCI", "Registry", "RegistryClient", "Snapshots", "ClusterControllers",
                "Disruption", "HubSync", "Revisions", "Components", "CloudConfig", "CloudConfigRunner",
                "ContentDistribution", "Datastores", "Distributions", "HostAgent", "HostBackups", "HostDisk",
                "HostInstaller", "HostLinux", "HostStateMachine", "HostStorage", "HubConnection", "LocalHubs",
                "LocalUI", "SiteServices", "HostRegistration", "Simulator", "TestImages", "TestKubernetes",
                "TestSupport", logging,
            ]),
        tests(
            "Modules/Host/HostDiskTests",
            ["CorbelAPI", "Digests", "Effects", "EffectsLinux", "HostDisk", "TestSupport"]),
        tests(
            "Modules/Host/HostLinuxTests",
            [
                "CorbelAPI", "Digests", "Effects", "EffectsLinux", "HostDisk", "HostLinux", "HostStateMachine",
                "TestSupport",
            ]),
        tests("Modules/Host/HostStateMachineTests", ["CorbelAPI", "HostStateMachine"]),
        tests(
            "Modules/Host/ImageBuilderTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "ImageFormat", "OCI", "HostDisk", "ImageBuilder",
                "TestSupport",
            ]),
        tests(
            "Modules/Host/LocalUITests",
            ["CorbelAPI", "Effects", "APIServer", "LocalUI", "TestSupport", "PKI", logging]),
        tests("Modules/Host/NetworkInstallTests", ["APICore", "ContentStore", "OCI", "NetworkInstall"]),
        tests("Modules/Hub/AuditTests", ["CorbelAPI", "Effects", "APIServer", "Audit", "TestSupport", logging]),
        tests(
            "Modules/Hub/ConsoleTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "HTML", "PKI", "APIMachinery", "APIServer", "ResourceClient",
                "ResourceStore", "WebUI", "Bundles", "ContentStore", "Helm", "OCI", "Registry", "Workers", "Profiles",
                "Reports", "Revisions", "ImageBuilder", "Accounts", "Administration", "Console", "HostRegistration",
                "Identity", "TestSupport", logging,
            ]),
        tests(
            "Modules/Hub/HostRegistrationTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "APIMachinery", "APIServer", "KubeClient",
                "ResourceClient", "ResourceStore", "HubSync", "Revisions", "Components", "HostAgent", "HostStorage",
                "HubConnection", "History", "HostRegistration", "SiteGateway", "TestKubernetes", "TestSupport", logging,
            ]),
        tests(
            "Modules/Hub/HubTests",
            [
                "CorbelAPI", "Digests", "Effects", "EffectsLinux", "Networking", "PKI", "APIMachinery", "APIServer",
                "ControlLoop", "KubeClient", "ResourceClient", "ResourceStore", "StoreSQLite", "ContentStore", "OCI",
                "Helm", "Packs", "Registry", "RegistryClient", "Snapshots", "Workers", "ClusterControllers",
                "EdgeClusterController", "Planning", "Providers", "Provisioning", "Revisions", "Accounts",
                "Administration", "Audit", "Console", "Forecasts", "History", "HostRegistration", "Hub", "HubRegistry",
                "HubStorage", "corbel", "ClientConformance", "TestImages", "TestKubernetes", "TestSupport", logging,
            ]),
        tests(
            "Modules/Hub/IdentityTests",
            [
                "CorbelAPI", "Effects", "PKI", "APIServer", "ResourceClient", "ResourceStore", "Accounts", "Identity",
                "TestSupport", crypto, logging,
            ]),
        tests(
            "Modules/Simulation/SimulatorTests",
            [
                "CorbelAPI", "APIMachinery", "ControlLoop", "ClusterControllers", "EdgeClusterController", "HubSync",
                "Revisions", "HostStateMachine", "Simulator", "TestSupport",
            ]),
        tests(
            "Modules/Programs/AgentProgramTests",
            ["CorbelAPI", "Daemon", "EffectsLinux", "CloudConfig", "HostAgent", "corbel-agent", "TestSupport"]),
        tests(
            "Modules/Programs/CLITests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "YAML", "APIMachinery", "APIServer",
                "KubeClient", "ResourceClient", "ResourceStore", "Bundles", "ContentStore", "OCI", "RegistryClient",
                "Snapshots", "ClusterControllers", "HubSync", "Operations", "Planning", "Reports", "Revisions",
                "HostDisk", "Forecasts", "Hub", "HubStorage", "CLI", "Kubeconfig", "TestKubernetes", "TestSupport",
                argumentParser, logging,
            ]),
        tests(
            "Modules/Programs/ServeTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "Networking", "PKI", "APIMachinery", "APIServer", "HTTPServer",
                "KubeClient", "ResourceClient", "ResourceStore", "StoreEtcd", "StoreSQLite", "ContentStore", "Helm",
                "OCI", "RegistryClient", "HubSync", "Planning", "Revisions", "Audit", "HostRegistration", "corbel",
                "HubStorage", "TestKubernetes", "TestSupport", "Workers", "Packs", crypto, logging,
            ]),
    ]
)

func directDependencies(of target: Target) -> [String] {
    target.dependencies.compactMap {
        switch $0 {
        case .byNameItem(let name, _), .targetItem(let name, _): name
        default: nil
        }
    }
}

// SwiftPM links all tests into one program, so `make test ONLY=MODULE` leaves the others out of the package. A module
// without a test target of its own is tested by those that import it, or else by those that import one of its users.
if let testedModule {
    var selected = package.targets.filter { $0.isTest && $0.name == "\(testedModule)Tests" }
    var users = [testedModule]
    while selected.isEmpty, !users.isEmpty {
        let next = package.targets.filter { directDependencies(of: $0).contains(where: users.contains) }
        selected = next.filter(\.isTest)
        users = next.map(\.name)
    }
    var needed: Set<String> = []
    while let target = selected.popLast() {
        guard needed.insert(target.name).inserted else { continue }
        selected += package.targets.filter { directDependencies(of: target).contains($0.name) }
    }
    package.targets.removeAll { !needed.contains($0.name) }
}

// Unlike `--enable-code-coverage`, this leaves the dependencies and the tests without counters.
if measuresCoverage {
    for target in package.targets where target.path?.hasPrefix("Sources") == true && target.type != .system {
        target.swiftSettings?.append(.unsafeFlags(["-profile-generate", "-profile-coverage-mapping"]))
        target.linkerSettings = [.unsafeFlags(["-profile-generate"])]
    }
}

// `make fuzz-parsers` builds Corbel's modules with libFuzzer's coverage counters, in a directory of its own.
if Context.environment["CORBEL_FUZZ"] != nil {
    for target in package.targets { target.swiftSettings?.append(.unsafeFlags(["-sanitize=fuzzer"])) }
    package.targets.append(
        .executableTarget(
            name: "ParserFuzzer", dependencies: ["FuzzTargets"], path: "Tests/Fuzz/ParserFuzzer",
            linkerSettings: [.unsafeFlags(["-sanitize=fuzzer"])]))
}
