public import CorbelAPI
import Effects
public import HubSync
import Logging
import ResourceClient

/// What a technician does at a host with `managementMode: local`, before and beside the hub's console.
///
/// The caller has authenticated the user, who becomes an administrator of the hub. Errors are meant to be shown. Apart
/// from the status, starting, linking and recovering, all methods need a host that runs the hub, and otherwise throw
/// `serviceUnavailable` with the address of one.
public final class LocalManagement: Sendable {
    /// The state of the hub, as this host sees it.
    public struct Status: Sendable, Hashable {
        /// `nil` until the host has started a hub, or is linked to one.
        public var role: HubPlacement.Role?
        /// The addresses of the hosts that run the hub.
        public var hubs: [String]
        /// The URL of the console at the hub that this host uses; `nil` while none responds.
        public var url: String?
        /// The URL of the console at the cluster's endpoint; `nil` before the pivot.
        public var clusterURL: String?
        /// What the hub or its replication is waiting for.
        public var wait: String?
        /// `nil` if there has been no bundle since the agent started.
        public var bundle: BundleImport?
    }

    /// The way of a complete bundle into the hub.
    public enum BundleImport: Sendable, Hashable {
        case importing
        case imported
        case failed(String)
    }

    /// A secret that is shown once, and can be used once.
    public struct Code: Sendable {
        public let text: String
        public let expires: Timestamp
    }

    private static let interval = Duration.seconds(5)
    private static let importAttempts = 3
    private static let definitionLimit = 1 << 20
    static let missingHub = "this system has no hub: build it with `corbel image build --hub`"

    let follower: PlacementFollower
    private let hub: LocalHub
    private let inbox: BundleInbox
    private let logger: Logger
    private let bundleImport = Observed<BundleImport?>(nil)
    private let inboxLock = AsyncSemaphore(width: 1)

    private var effects: HostEffects { hub.effects }
    private var address: String { hub.layout.host.address }

    init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        let hub = LocalHub(layout: LocalHubLayout(host: configuration), effects: effects)
        self.hub = hub
        self.logger = logger
        follower = PlacementFollower(hub, logger: logger)
        inbox = BundleInbox(dataDirectory: configuration.dataDirectory, files: effects.files)
    }

    /// The state of at most a few seconds ago.
    public var status: Status {
        let state = follower.state.value
        let placement = state.placement
        return Status(
            role: placement?.role, hubs: placement?.role == .first ? [address] : placement?.hubs ?? [],
            url: state.current.map(LocalHubLayout.url(ofHubAt:)),
            clusterURL: placement?.endpoint.map(LocalHubLayout.url(ofHubAt:)), wait: state.wait,
            bundle: bundleImport.value)
    }

    // MARK: Hosts

    /// Makes this host the first of its site. The hub is ready when ``status`` has a URL.
    public func startHub() async throws {
        try await requirePrograms()
        try await follower.startHub()
    }

    /// Returns a code with which one other host can link within ten minutes.
    public func makeLinkCode() async throws -> Code {
        try requireOwnHub()
        let (code, expires) = try await hub.makeLinkCode()
        return Code(text: code.text, expires: expires)
    }

    /// Registers this host with the hub that has issued a code. A host of that hub only learns its address again.
    public func link(code: String) async throws {
        try await follower.link(LinkCode(code))
        // What this host has from its installer may be older than what the hub has by now.
        if status.role == .client { try await effects.files.remove(inbox.directory) }
    }

    /// Returns the linked hosts, this one included.
    public func hosts() async throws -> [EdgeHost] { try await list(EdgeHost.self) }

    /// Makes this host the hub's only one, after most of the others are lost. They must stay off, or be reachable.
    public func recoverHub() async throws { try await follower.recover() }

    // MARK: Bundles and the cluster

    /// Stores the next part of a bundle durably, if `offset` is where the upload ends. After the last part, it checks
    /// the signature and starts the import, which ``status`` shows.
    ///
    /// - Parameters:
    ///   - bytes: Empty to find out where to continue.
    ///   - id: Tells the file from others, such as by its name and time. Another file replaces an unfinished one.
    /// - Returns: The offset of the next part; `size` once the bundle is accepted.
    public func uploadBundle(_ bytes: [UInt8], at offset: Int64, of id: String, size: Int64) async throws -> Int64 {
        try requireOwnHub()
        await inboxLock.enter()
        defer { inboxLock.leave() }
        guard bundleImport.value != .importing else {
            throw StatusError(.conflict, "the hub is importing a bundle: wait until it has finished")
        }
        let stored = try await inbox.append(bytes, at: offset, of: id, size: size)
        if stored == size { bundleImport.change { $0 = .importing } }
        return stored
    }

    /// Replaces the definition with a file of up to 1 MiB: one EdgeCluster and its Secrets, as YAML or JSON.
    public func uploadDefinition(_ file: [UInt8]) async throws {
        try requireOwnHub()
        guard file.count <= Self.definitionLimit else {
            throw StatusError(.requestEntityTooLarge, "definition: has \(file.count) bytes, but may have at most 1 MiB")
        }
        let json = try JSONValue(parsing: try await hub.corbel(["cluster", "definition", "-"], input: file))
        try await effects.files.makeDirectory(inbox.directory, mode: 0o700)
        try await effects.files.writeDurably(inbox.definition, json.encoded, mode: 0o600)
    }

    /// Returns the definition that was uploaded or installed; `nil` if there is none, or it has been used.
    ///
    /// - Throws: `notFound` until the hub has its profiles.
    public func definition() async throws -> ClusterDefinition? {
        guard try await effects.files.exists(inbox.definition) else { return nil }
        let json = try JSONValue(parsing: try await effects.files.read(inbox.definition, limit: 16 << 20))
        return try ClusterDefinition(json, profiles: try await list(ClusterProfile.self))
    }

    /// Creates the cluster of ``definition()``, unless `corbel apply` refuses it.
    public func createCluster(_ choices: ClusterDefinition.Choices) async throws {
        if let existing = try await clusters().first {
            throw StatusError(.alreadyExists, "the hub has the cluster \(existing.name): change it in the console")
        }
        guard let definition = try await self.definition() else {
            throw StatusError(.notFound, "this host has no cluster definition: upload one")
        }
        let objects = try definition.objects(with: choices, on: hub.layout.host.name)
        let document: JSONValue = ["apiVersion": "v1", "kind": "List", "items": .array(objects)]
        try await hub.corbel(["apply", "--filename=-", "--no-wait"], input: document.encoded)
        try await effects.files.remove(inbox.definition)
    }

    /// Returns the clusters in the project of the linked hosts.
    public func clusters() async throws -> [EdgeCluster] { try await list(EdgeCluster.self) }

    // MARK: Access

    /// Returns a code that sets the password of `admin` at `/setup` of the console, and signs the user in.
    public func makeConsoleCode() async throws -> Code {
        try requireOwnHub()
        let output = try await hub.corbel(["console", "--data-dir=\(hub.layout.hub)", "--output=json"])
        let json = try JSONValue(parsing: output)
        guard let text = json["code"]?.stringValue, let expires = Timestamp(rfc3339: json["expires"]?.stringValue ?? "")
        else { throw StatusError(.internalError, "`corbel console` has printed no code") }
        return Code(text: text, expires: expires)
    }

    /// Returns a kubeconfig of the hub that is valid for a day. The hub's audit log names `corbel:local:USER`.
    public func kubeconfig(for user: String) async throws -> String {
        try requireOwnHub()
        let server = status.clusterURL ?? LocalHubLayout.url(ofHubAt: address)
        return try await hub.kubeconfig(for: user, server: server).prettyText + "\n"
    }

    private func list<Kind: TypedResource>(_ kind: Kind.Type) async throws -> [Kind] {
        try requireOwnHub()
        return try await hub.administrator().list(kind, namespace: HubPlacement.project)
    }

    private func requireOwnHub() throws {
        let state = follower.state.value
        guard state.current != address else { return }
        let next = state.placement == nil ? "start one, or link this host" : state.wait ?? "it is starting"
        let advice = state.current.map { "use the local UI of \($0)" } ?? next
        throw StatusError(.serviceUnavailable, "no hub is ready on this host: \(advice)")
    }

    private func requirePrograms() async throws {
        guard try await effects.files.exists(LocalHubLayout.program) else {
            throw StatusError(.invalid, Self.missingHub)
        }
    }
}

// MARK: In the agent

extension LocalManagement {
    /// Runs until it is cancelled. The hub outlives it.
    func run() async throws {
        try await runTogether([
            { try await self.supervise("local hub", self.follow) },
            { try await self.supervise("hub balancer", self.balance) },
            { try await self.supervise("bundle import", self.importBundles) },
        ])
    }

    /// Returns why a system that is on trial must not be committed; otherwise, the hubs would fail one by one.
    func failureOfSystem() async -> String? {
        if (try? await effects.files.exists(LocalHubLayout.program)) == false { return Self.missingHub }
        let state = follower.state.value
        guard state.placement?.runsHub == true, let current = state.current, current != address else { return nil }
        return "the hub on \(current) is available, but not the one on this host"
    }

    private func supervise(_ component: String, _ body: () async throws -> Void) async throws {
        try await keepRunning(component, time: effects.time, logger: logger, body)
    }

    private func follow() async throws {
        while true {
            try await follower.advance()
            try await effects.time.sleep(for: Self.interval)
        }
    }

    private func balance() async throws {
        try await effects.balancer.forward(
            from: SocketEndpoint(host: "127.0.0.1", port: AgentConfiguration.localHubPort),
            to: { [follower] in follower.backends }, onListening: { _ in })
    }

    private func importBundles() async throws {
        while true {
            await follower.state.wait { $0.current == address }
            try Task.checkCancellation()
            if try await effects.files.exists(inbox.bundle) {
                bundleImport.change { $0 = .importing }
                let outcome = try await importBundle()
                bundleImport.change { $0 = outcome }
            } else {
                try await effects.time.sleep(for: Self.interval)
            }
            await bundleImport.wait { $0 == .importing }
        }
    }

    /// Repeats a failed attempt, since the hub may have been restarting. So does the next start of the agent.
    private func importBundle() async throws -> BundleImport {
        var failure = ""
        for attempt in 0..<Self.importAttempts {
            if attempt > 0 { try await effects.time.sleep(for: .seconds(15)) }
            do {
                let key = try await inbox.signer(of: inbox.bundle)
                try await hub.corbel(
                    ["bundle", "push", inbox.bundle, "--public-key=\(key)"], timeout: .seconds(14_400))
                try await effects.files.remove(inbox.bundle)
                return .imported
            } catch {
                try Task.checkCancellation()
                failure = "\(error)"
            }
        }
        logger.warning("cannot import a bundle", metadata: ["error": "\(failure)"])
        return .failed(failure)
    }
}
