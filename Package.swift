// swift-tools-version: 6.2
import PackageDescription

// The settings of every target: imports that are part of a file's interface are marked as such, existential types are
// written with `any`, and warnings are errors.
let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: .error),
]

// Tests and the simulator run the deciding code thousands of times. Optimised in debug builds too, it takes a tenth
// of the time (see `docs/decisions/optimised-core.md`).
let optimised = settings + [.unsafeFlags(["-O"], .when(configuration: .debug))]

func module(
    _ name: String, _ dependencies: [Target.Dependency] = [], resources: [Resource] = [],
    settings: [SwiftSetting] = settings
) -> Target {
    .target(name: name, dependencies: dependencies, resources: resources, swiftSettings: settings)
}

func program(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: dependencies, swiftSettings: settings)
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name, dependencies: dependencies, swiftSettings: settings)
}

// A library for tests.
func support(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies, path: "Tests/Support/\(name)", swiftSettings: settings)
}

// Third-party products. Each is owned by exactly one module; `docs/decisions/` explains why it is used.
let yams = Target.Dependency.product(name: "Yams", package: "Yams")  // for its module CYaml, which is libyaml
let grdb = Target.Dependency.product(name: "GRDB", package: "GRDB.swift")
let hummingbird = Target.Dependency.product(name: "Hummingbird", package: "hummingbird")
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
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let httpTypes = Target.Dependency.product(name: "HTTPTypes", package: "swift-http-types")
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
        .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    ],
    targets: [
        // L0: nothing below.
        module("CorbelAPI", settings: optimised),
        module("Effects", ["CorbelAPI"]),

        // L1, pure: no I/O, no clock, no randomness, nothing asynchronous.
        module("YAML", ["CorbelAPI", yams]),
        module("ControlLoop", ["CorbelAPI"], settings: optimised),
        module("APIMachinery", ["CorbelAPI"]),
        module("Revisions", ["CorbelAPI"], settings: optimised),
        module("Profiles", ["CorbelAPI", "APIMachinery", "Revisions", "HostPlan", "Distros", "YAML"]),
        module("HostPlan", ["CorbelAPI"], settings: optimised),
        module("Distros", ["CorbelAPI", "HostPlan"]),
        module(
            "Lifecycle", ["CorbelAPI", "ControlLoop", "APIMachinery", "Revisions", "HostPlan", "Distros"],
            settings: optimised),
        module("Reports", ["CorbelAPI", "APIMachinery", "Revisions", "Lifecycle"]),

        // L1: protocols of the asynchronous shell.
        module("ResourceStore", ["CorbelAPI", dequeModule]),
        module("ResourceClient", ["CorbelAPI", "Effects", "APIMachinery", logging]),

        // L2, pure: the simulated world.
        module(
            "Simulator",
            ["CorbelAPI", "ControlLoop", "APIMachinery", "Revisions", "HostPlan", "Lifecycle"], settings: optimised),

        // L2: adapters to the outside world, and the API server without a transport.
        module("EffectsLinux", ["CorbelAPI", "Effects", subprocess, system, unixSignals]),
        module("PKI", ["CorbelAPI", "Effects", x509, crypto, cryptoExtras, swiftASN1]),
        module("HTTPTransport", ["CorbelAPI", "Effects", asyncHTTPClient, nioCore, nioSSL, nioFoundation, nioHTTP1]),
        module("HostLinux", ["CorbelAPI", "Effects", "HostPlan", "PKI"]),
        module("Balancer", ["Effects", nioCore, nioPosix]),
        module("ClientConformance", ["CorbelAPI", "APIMachinery", "ResourceClient"]),
        module("StoreConformance", ["CorbelAPI", "ResourceStore"]),
        module("StoreSQLite", ["CorbelAPI", "Effects", "EffectsLinux", "ResourceStore", grdb]),
        module("StoreEtcd", ["CorbelAPI", "Effects", "ResourceStore", logging]),
        module("KubeClient", ["CorbelAPI", "Effects", "APIMachinery", "ResourceClient"]),
        module("APIServer", ["CorbelAPI", "Effects", "APIMachinery", "ResourceStore", "ResourceClient", logging]),

        module(
            "ControllerRuntime", ["CorbelAPI", "Effects", "APIMachinery", "ControlLoop", "ResourceClient", logging]),
        // The style sheet and the script are embedded, because the program is a single file.
        module(
            "Console", ["CorbelAPI", "Effects", "APIMachinery", "Revisions", "Reports", "ResourceClient", "APIServer"],
            resources: [.embedInCode("Assets/console.css"), .embedInCode("Assets/console.js")]),
        module("Audit", ["CorbelAPI", "Effects", "PKI", "APIServer", logging]),
        module(
            "HostRegistration", ["CorbelAPI", "Effects", "ControlLoop", "PKI", "APIServer", "ResourceClient", logging]),

        module("ScriptedEffects", ["CorbelAPI", "Effects", "EffectsLinux"]),

        // L3: transports and commands.
        module(
            "HTTPFront",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "PKI", "APIServer", hummingbird, httpTypes, logging,
                serviceLifecycle, nioCore, nioHTTP2, nioHPACK, nioSSL, nioTLS,
            ]),
        module(
            "HostAgent",
            [
                "CorbelAPI", "Effects", "APIMachinery", "ControlLoop", "ControllerRuntime", "Revisions", "Lifecycle",
                "HostPlan", "Distros", "PKI", "ResourceClient", "KubeClient", logging,
            ]),
        module(
            "Centre",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "YAML", "APIMachinery", "ControlLoop", "Revisions", "Profiles",
                "Lifecycle",
                "ResourceStore", "ResourceClient",
                "KubeClient", "PKI", "APIServer", "Audit", "ControllerRuntime", "HostRegistration",
                "Console", "HTTPFront", "HTTPTransport",
                logging,
                serviceLifecycle,
            ]),
        module(
            "CLICommands",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "YAML", "APIMachinery", "Revisions", "Profiles", "Lifecycle",
                "Reports", "PKI",
                "ResourceStore", "ResourceClient", "StoreSQLite", "StoreEtcd", "Simulator", "HTTPTransport",
                "Balancer", "KubeClient", "Audit", "HostRegistration", "Centre",
                argumentParser, logging,
            ]),

        // L4: composition.
        program("corbel", ["CorbelAPI", "CLICommands", argumentParser]),
        program(
            "corbel-agent",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "HTTPTransport", "HostAgent", "HostLinux", "Balancer", logging,
            ]),

        // Tests.
        support("TestKubernetes", ["CorbelAPI", "Effects", "EffectsLinux", "HTTPTransport", "KubeClient", "PKI"]),
        tests("HouseTests", []),
        tests("CorbelAPITests", ["CorbelAPI", "ScriptedEffects"]),
        tests("YAMLTests", ["CorbelAPI", "YAML"]),
        tests("ControlLoopTests", ["CorbelAPI", "ControlLoop"]),
        tests("APIMachineryTests", ["CorbelAPI", "APIMachinery"]),
        tests("RevisionsTests", ["CorbelAPI", "Revisions"]),
        tests("ProfilesTests", ["CorbelAPI", "Profiles", "Revisions", "YAML"]),
        tests("HostPlanTests", ["CorbelAPI", "HostPlan"]),
        tests("DistrosTests", ["CorbelAPI", "HostPlan", "Distros"]),
        tests(
            "LifecycleTests",
            ["CorbelAPI", "ControlLoop", "APIMachinery", "Revisions", "HostPlan", "Distros", "Lifecycle"]),
        tests(
            "ConsoleTests",
            [
                "CorbelAPI", "Effects", "ScriptedEffects", "ResourceStore", "ResourceClient", "Reports", "APIServer",
                "Console",
            ]),
        tests("ReportsTests", ["CorbelAPI", "Reports"]),
        tests("SimulatorTests", ["CorbelAPI", "ControlLoop", "Revisions", "HostPlan", "Lifecycle", "Simulator"]),
        tests("EffectsTests", ["CorbelAPI", "Effects", "ScriptedEffects"]),
        tests("EffectsLinuxTests", ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", system]),
        tests(
            "BalancerTests",
            ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "Balancer", nioCore, nioPosix, nioEmbedded]),
        tests(
            "HostLinuxTests",
            ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "HostPlan", "PKI", "HostLinux"]),
        tests(
            "HostAgentTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "APIMachinery", "Revisions", "HostPlan",
                "Distros", "PKI", "ResourceStore", "ResourceClient", "KubeClient", "APIServer", "HostRegistration",
                "HostAgent", "Lifecycle", "Simulator", "TestKubernetes", logging,
            ]),
        tests(
            "ServeTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "PKI", "APIMachinery", "HTTPTransport",
                "ResourceClient", "Revisions", "ResourceStore", "StoreSQLite", "StoreEtcd", "Balancer",
                "KubeClient", "Audit", "APIServer", "HTTPFront", "corbel", "TestKubernetes", crypto, logging,
            ]),
        tests(
            "ControllerRuntimeTests",
            [
                "CorbelAPI", "Effects", "ScriptedEffects", "APIMachinery", "ControlLoop", "Lifecycle", "ResourceStore",
                "ResourceClient", "APIServer", "ControllerRuntime", logging,
            ]),
        tests(
            "AgentProgramTests",
            ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "HostAgent", "corbel-agent"]),
        tests("ResourceStoreTests", ["CorbelAPI", "ScriptedEffects", "ResourceStore", "StoreConformance"]),
        tests(
            "StoreSQLiteTests",
            ["CorbelAPI", "ScriptedEffects", "ResourceStore", "StoreConformance", "StoreSQLite", grdb]),
        tests(
            "StoreEtcdTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "HTTPTransport", "ResourceStore",
                "StoreConformance", "StoreEtcd", logging,
            ]),
        tests(
            "APIServerTests",
            [
                "CorbelAPI", "Effects", "ScriptedEffects", "APIMachinery", "ResourceStore", "ResourceClient",
                "ClientConformance",
                "APIServer", logging,
            ]),
        tests(
            "HostRegistrationTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "PKI", "APIMachinery", "ResourceStore",
                "ResourceClient",
                "APIServer", "HostRegistration", "HostAgent", logging,
            ]),
        tests(
            "CentreTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "PKI", "HTTPTransport", "ResourceStore",
                "StoreSQLite",
                "ResourceClient", "APIMachinery", "Revisions", "YAML", "Profiles",
                "ClientConformance", "KubeClient", "APIServer", "Audit", "HostRegistration", "Centre", "corbel",
                "TestKubernetes", crypto, logging,
            ]),
        tests(
            "AuditTests",
            ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "APIServer", "Audit", logging]),
        tests(
            "HTTPFrontTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "ResourceStore", "ResourceClient",
                "HTTPTransport", "PKI", "APIServer", "HTTPFront", logging, nioCore, nioPosix, nioEmbedded, nioHTTP2,
                nioHPACK,
            ]),
        tests(
            "PKITests",
            ["CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "PKI", crypto, cryptoExtras]),
        tests(
            "CLICommandsTests",
            [
                "CorbelAPI", "Effects", "EffectsLinux", "ScriptedEffects", "YAML", "PKI", "APIMachinery", "Revisions",
                "Lifecycle", "Reports", "ResourceStore", "ResourceClient", "HTTPTransport", "Balancer", "KubeClient",
                "APIServer", "Centre", "CLICommands", argumentParser, logging,
            ]),

    ]
)
