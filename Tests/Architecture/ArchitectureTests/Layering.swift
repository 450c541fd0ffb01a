/// What each module may import: whether it is pure, which modules of the toolchain it uses, and which third-party
/// modules it owns. ``ManifestRule`` and ``ImportRule`` check the package against this table.
struct Layering: Sendable {
    /// The folders of `Sources`, with their ranks. A module never depends on one in a folder of a higher rank.
    ///
    /// `Cluster` and `Host` are peers: the controllers write the tasks that the host's state machine defines, and the
    /// agent runs the controllers after the pivot.
    static let ranks = [
        "Core": 0, "Kubernetes": 1, "Content": 2, "Cluster": 3, "Host": 3, "Hub": 4, "Simulation": 4, "Programs": 5,
    ]

    struct Module: Sendable {
        var name: String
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
    private static func pure(_ name: String, and standard: Set<String> = [], bringsFoundation: Bool = false) -> Module {
        Module(name: name, isPure: true, standard: standard, bringsFoundation: bringsFoundation)
    }

    /// Creates a module of the asynchronous shell.
    private static func shell(_ name: String, and standard: Set<String> = []) -> Module {
        Module(
            name: name, isPure: false,
            standard: standard.union(["FoundationEssentials", "Synchronization"]),
            bringsFoundation: standard.contains("Foundation"))
    }

    static let corbel = Layering(
        [
            // For `LazySchema`, whose state no caller can observe.
            pure("CorbelAPI", and: ["Synchronization"]),
            pure("APICore"), pure("Digests"), pure("HTML"), pure("YAML", bringsFoundation: true),
            shell("Daemon", and: ["Glibc"]), shell("Effects"), shell("EffectsLinux", and: ["Glibc", "Dispatch"]),
            shell("Networking", and: ["Glibc"]), shell("PKI"), shell("Components"), shell("XML"),

            pure("APIMachinery"), pure("ControlLoop"),
            shell("APIServer"), shell("ControllerRuntime"), shell("HTTPServer", and: ["Glibc"]), shell("KubeClient"),
            shell("Etcd"), shell("ResourceClient"), shell("ResourceStore"), shell("StoreEtcd"), shell("WebUI"),
            shell("StoreSQLite", and: ["Foundation"]),

            pure("OCI"),
            shell("Bundles"), shell("ContentStore"), shell("Packs"), shell("Helm"), shell("Workers"), shell("Registry"),
            shell("ImageFormat"), shell("RegistryClient"), shell("Snapshots"), shell("Storage"),

            pure("ClusterControllers"), pure("Disruption"), pure("EdgeClusterController"), pure("HubSync"),
            pure("Alerts"), pure("FleetRollouts"), pure("Profiles"),
            pure("ObjectChecks"), pure("Reports"), pure("Revisions"), pure("VirtualMachines"), pure("VolumeBackups"),
            shell("Operations"), shell("Planning"), shell("Providers"), shell("Provisioning"),

            pure("CloudConfig"), pure("Distributions"), pure("HostStateMachine"),
            shell("Datastores"), shell("HostAgent"), shell("HostDisk"), shell("HostLinux"),
            shell("ImageBuilder"), shell("LocalUI"), shell("HostStorage"), shell("HubConnection"),
            shell("SiteServices"),
            shell("ContentDistribution"), shell("HostBackups"), shell("CloudConfigRunner"), shell("LocalHubs"),
            shell("HostInstaller"), shell("NetworkInstall"),

            shell("Administration"), shell("Accounts"), shell("Identity", and: ["Dispatch"]),
            shell("Diagnostics"), shell("Forecasts"), shell("HubRegistry"), shell("HubStorage"), shell("Notifications"),
            shell("Audit"), shell("Console"), shell("HostRegistration"), shell("Hub"),
            shell("History"), shell("SiteGateway"),

            pure("Simulator"),
            shell("SimulationRunner"),

            shell("CLI", and: ["Glibc"]), shell("Kubeconfig"),
            shell("corbel", and: ["Glibc"]), shell("corbel-agent", and: ["Glibc"]),
        ],
        owners: [
            "Yams": "YAML", "CYaml": "YAML",
            "DequeModule": "ResourceStore",
            "CCompression": "ImageFormat", "CExpat": "XML",
            "GRDB": "StoreSQLite",
            "AsyncHTTPClient": "Networking", "NIOPosix": "Networking", "NIOWebSocket": "Networking",
            "NIOHTTPCompression": "Networking",
            "X509": "PKI", "Crypto": "PKI", "CryptoExtras": "PKI", "SwiftASN1": "PKI",
            "Subprocess": "EffectsLinux", "SystemPackage": "EffectsLinux",
            "Hummingbird*": "HTTPServer", "HTTPTypes": "HTTPServer", "NIOHTTP2": "HTTPServer",
            "NIOHPACK": "HTTPServer", "NIOTLS": "HTTPServer",
            "ArgumentParser": "CLI", "UnixSignals": "EffectsLinux",
        ],
        exceptions: [
            OwnerException(
                library: "ArgumentParser", importer: "corbel", because: "a program declares its root command"),
            OwnerException(library: "CCompression", importer: "Snapshots", because: "archives are gzip files"),
            OwnerException(library: "Crypto", importer: "Digests", because: "pure modules need SHA-256, but not PKI"),
            OwnerException(library: "NIOPosix", importer: "HTTPServer", because: "the server needs the event loops"),
        ],
        shared: ["Logging", "ServiceLifecycle", "NIOCore", "NIOHTTP1", "NIOFoundationEssentialsCompat", "NIOSSL"])
}
