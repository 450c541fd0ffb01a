/// The modules with their levels, and the owners of third-party modules. `Package.swift` lists what each module depends
/// on; ``ManifestRule`` checks those dependencies against this table.
///
/// The table may contain modules that do not exist yet, and must contain all that do.
struct Layering: Sendable {
    /// The level of a module. Modules never depend on modules of a higher level.
    enum Level: Int, Comparable, Sendable {
        case types, domain, adapters, surfaces, programs

        static func < (left: Level, right: Level) -> Bool { left.rawValue < right.rawValue }
    }

    struct Module: Sendable {
        var name: String
        var level: Level
        /// Whether the module has no I/O, clock, randomness or asynchronous code, and depends only on pure modules.
        var isPure: Bool
        /// The toolchain's modules that it may import in addition to Swift's own.
        var standard: Set<String>
        /// Whether it links all of Foundation, itself or through a library that it owns. The agent links none of these.
        var bringsFoundation: Bool
    }

    /// A module that may import a library of another owner, and the reason.
    struct OwnerException: Sendable {
        var library: String
        var importer: String
        var because: String
    }

    var modules: [String: Module]
    /// The only module that may import each third-party module. A trailing `*` matches any suffix.
    var owners: [String: String]
    var exceptions: [OwnerException]
    /// Interface packages. Libraries exchange values of their types, so any module that is not pure may import them.
    var shared: Set<String>

    init(_ modules: [Module], owners: [String: String], exceptions: [OwnerException], shared: Set<String>) {
        self.modules = Dictionary(uniqueKeysWithValues: modules.map { ($0.name, $0) })
        self.owners = owners
        self.exceptions = exceptions
        self.shared = shared
    }

    func owner(of library: String) -> String? {
        if let owner = owners[library] { return owner }
        return owners.first { $0.key.hasSuffix("*") && library.hasPrefix(String($0.key.dropLast())) }?.value
    }
}

extension Layering {
    /// Creates a pure module.
    private static func pure(_ name: String, _ level: Level, bringsFoundation: Bool = false) -> Module {
        Module(name: name, level: level, isPure: true, standard: [], bringsFoundation: bringsFoundation)
    }

    /// Creates a module of the asynchronous shell.
    private static func shell(_ name: String, _ level: Level, and standard: Set<String> = []) -> Module {
        Module(
            name: name, level: level, isPure: false,
            standard: standard.union(["FoundationEssentials", "Synchronization"]),
            bringsFoundation: standard.contains("Foundation"))
    }

    static let corbel = Layering(
        [
            pure("CorbelAPI", .types),
            shell("Effects", .types),

            pure("YAML", .domain, bringsFoundation: true),
            pure("ControlLoop", .domain),
            pure("APIMachinery", .domain),
            pure("Revisions", .domain),
            pure("Profiles", .domain),
            pure("HostStateMachine", .domain),
            pure("Distributions", .domain),
            pure("ClusterControllers", .domain),
            pure("Reports", .domain),
            shell("ResourceStore", .domain),
            shell("ResourceClient", .domain),
            shell("OCI", .domain),

            pure("Simulator", .adapters),
            shell("ClientConformance", .adapters),
            shell("TestSupport", .adapters, and: ["Glibc"]),
            shell("StoreConformance", .adapters, and: ["Testing"]),
            shell("StoreSQLite", .adapters, and: ["Foundation"]),
            shell("StoreEtcd", .adapters),
            shell("HTTPTransport", .adapters, and: ["Glibc"]),
            shell("HostLinux", .adapters),
            shell("Balancer", .adapters, and: ["Glibc"]),
            shell("KubeClient", .adapters),
            shell("PKI", .adapters),
            shell("EffectsLinux", .adapters, and: ["Glibc", "Dispatch"]),
            shell("APIServer", .adapters),
            shell("ControllerRuntime", .adapters),
            shell("Audit", .adapters),
            shell("HostRegistration", .adapters),
            shell("Console", .adapters),

            shell("HostAgent", .surfaces),
            shell("HTTPServer", .surfaces, and: ["Glibc"]),
            shell("Hub", .surfaces),
            shell("CLI", .surfaces, and: ["Glibc"]),

            shell("corbel", .programs, and: ["Glibc"]),
            shell("corbel-agent", .programs, and: ["Glibc"]),
        ],
        owners: [
            "Yams": "YAML", "CYaml": "YAML",
            "DequeModule": "ResourceStore",
            "GRDB": "StoreSQLite",
            "AsyncHTTPClient": "HTTPTransport", "NIOPosix": "Balancer",
            "X509": "PKI", "Crypto": "PKI", "CryptoExtras": "PKI", "SwiftASN1": "PKI",
            "Subprocess": "EffectsLinux", "SystemPackage": "EffectsLinux",
            "Hummingbird*": "HTTPServer", "HTTPTypes": "HTTPServer", "NIOHTTP2": "HTTPServer",
            "NIOHPACK": "HTTPServer", "NIOTLS": "HTTPServer",
            "ArgumentParser": "CLI", "UnixSignals": "EffectsLinux",
        ],
        exceptions: [
            OwnerException(
                library: "ArgumentParser", importer: "corbel", because: "a program declares its root command")
        ],
        shared: ["Logging", "ServiceLifecycle", "NIOCore", "NIOHTTP1", "NIOFoundationEssentialsCompat", "NIOSSL"])
}
