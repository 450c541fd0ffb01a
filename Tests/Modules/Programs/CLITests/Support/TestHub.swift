import APIServer
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import Hub
import KubeClient
import Logging
import Networking
import OCI
import PKI
import RegistryClient
import ResourceClient
import ResourceStore
import TestSupport

@testable import CLI
@testable import Planning

/// A hub in this process with its own directory, over TLS on a port that the system chooses.
struct TestHub: Sendable {
    let directory: String
    /// `https://127.0.0.1:PORT`.
    let url: String
    /// A client that may do everything, including the work of reconcilers.
    let client: KubeClient
    private let administrator: TLSHTTPClient

    /// Runs a hub for the duration of `body`.
    ///
    /// - Parameters:
    ///   - hasControllers: Whether the controllers run. If not, the test writes their results.
    ///   - plugins: Additional admission plugins.
    ///   - names: Further names in the server's certificate.
    static func run<Value: Sendable>(
        hasControllers: Bool = false, plugins: [any AdmissionPlugin] = [], names: [String] = [],
        _ body: @escaping @Sendable (TestHub) async throws -> Value
    ) async throws -> Value {
        try await ScratchDirectory.with { directory in
            var configuration = HubConfiguration(
                dataDirectory: directory, host: "127.0.0.1", port: 0, alternativeNames: names, version: "test")
            configuration.passwordCost = PasswordHash.Cost(exponent: 4)
            let server = HubServer(
                configuration, files: LinuxFiles(), time: SystemClock(), random: SystemRandom(), plugins: plugins,
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            try await server.prepare()
            let store = MemoryStore()
            if !hasControllers { try await holdLease(in: store) }
            let (ready, continuation) = AsyncStream.makeStream(of: String.self)
            return try await withThrowingTaskGroup(of: Value?.self) { group in
                group.addTask {
                    try await server.run(store: store) { readiness in
                        continuation.yield(readiness.url)
                        continuation.finish()
                    }
                    continuation.finish()
                    return nil
                }
                group.addTask {
                    var urls = ready.makeAsyncIterator()
                    guard let url = await urls.next() else {
                        throw StatusError(.serviceUnavailable, "the hub ended")
                    }
                    return try await use(url, directory, body)
                }
                defer { group.cancelAll() }
                while let result = try await group.next() {
                    if let result { return result }
                }
                throw StatusError(.serviceUnavailable, "the hub ended")
            }
        }
    }

    /// Holds the lease that the reconcilers need, so that they stay idle.
    private static func holdLease(in store: MemoryStore) async throws {
        let configuration = APIServer.Configuration(
            registry: .hub, authorizer: MastersAuthorizer(), version: "test")
        let server = APIServer(configuration, store: store, clock: SystemClock(), random: SystemRandom())
        let client = server.client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "kube-system"), by: "test")
        var lease = Lease(namespace: "kube-system", name: "corbel-controllers")
        lease.spec = [
            "holderIdentity": "test", "leaseDurationSeconds": 86_400,
            "renewTime": .string(SystemClock().now.rfc3339Micro), "leaseTransitions": 0,
        ]
        _ = try await client.create(lease, by: "test")
    }

    private static func use<Value>(
        _ url: String, _ directory: String, _ body: (TestHub) async throws -> Value
    ) async throws -> Value {
        let files = LinuxFiles()
        let httpClient = try TLSHTTPClient(
            .init(
                caBundle: try await files.read("\(directory)/pki/ca.pem", limit: 1 << 20),
                certificate: try await files.read("\(directory)/pki/admin.pem", limit: 1 << 20),
                privateKey: try await files.read("\(directory)/pki/admin.key", limit: 1 << 20)))
        let reconciler = ImpersonatingHTTPClient(httpClient, user: HubServer.systemUser.name)
        let hub = TestHub(
            directory: directory, url: url, client: KubeClient(server: url, httpClient: reconciler, registry: .hub),
            administrator: httpClient)
        return try await httpClient.use { _ in try await body(hub) }
    }

    /// Returns a client that acts as the agent of a host.
    func agent(of host: EdgeHost) -> KubeClient {
        let httpClient = ImpersonatingHTTPClient(
            administrator, user: EdgeHost.userName(namespace: host.namespace, name: host.name),
            groups: ["corbel:hosts", "corbel:host-uid:\(host.uid)"])
        return KubeClient(server: url, httpClient: httpClient, registry: .hub)
    }

    /// Returns the live objects of the default project, from which clusters can be planned.
    func planSnapshot() async throws -> PlanSnapshot {
        try await PlanSnapshot(client, planning: planning(), namespaces: ["default"], applied: [])
    }

    /// Returns the planning service, for the administrator or for a user without groups.
    func planning(as user: String? = nil) -> PlanningClient {
        var http: any HTTPClient = administrator
        if let user { http = ImpersonatingHTTPClient(administrator, user: user, groups: []) }
        return PlanningClient(
            server: url, http: http, registry: RegistryClient(url: url, http: http), time: SystemClock())
    }

    var registry: RegistryClient { RegistryClient(url: url, http: administrator) }

    /// Stores a blob in the default project, and returns its digest.
    func pushSystemImage() async throws -> String {
        try await registry.writeBlob([1], as: .systemImage, in: .content(of: "default")).digest.description
    }

    /// Runs `corbel` in the hub's directory, where its kubeconfig is.
    /// Runs a command line whose words are separated by spaces.
    func run(_ line: String) async throws -> CommandLineRun {
        try await CommandLineRun(line.split(separator: " ").map(String.init), in: directory)
    }

    func corbel(_ words: String..., input: String = "") async throws -> CommandLineRun {
        try await CommandLineRun(words, in: directory, input: input)
    }

    func write(_ name: String, _ text: String) async throws {
        try await LinuxFiles().writeDurably("\(directory)/\(name)", Array(text.utf8), mode: 0o600)
    }
}
