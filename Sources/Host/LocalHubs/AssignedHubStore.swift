public import CorbelAPI
import Distributions
public import Effects
public import HostStorage
import HubSync
public import Logging
import PKI

/// The hub to which the host has followed its cluster. One write of `identity/hub.json` changes the hub, and the next
/// start of the agent derives everything else from it.
public struct AssignedHubStore: Sendable {
    private static let limit = 64 << 10

    let host: AgentConfiguration
    let files: any FileStore

    public init(host: AgentConfiguration, files: any FileStore) {
        self.host = host
        self.files = files
    }

    private var path: String { host.dataDirectory + "/identity/hub.json" }
    private var urlPath: String { host.dataDirectory + "/identity/hub-url.json" }
    var caPath: String { host.dataDirectory + "/identity/hub-ca.pem" }

    /// - Throws: A `StatusError` if the agent could not start with this assignment.
    public func save(_ hub: HubAssignment) async throws {
        _ = try Self.parse(hub.json.encoded)
        try await files.writeDurably(path, hub.json.encoded, mode: 0o600)
    }

    /// Saves another URL of the same hub. It applies until a move or an edit of the configuration gives the host
    /// another URL than the one that it replaces.
    public func save(url: String, logger: Logger) async throws {
        let known = try? await announcedURL(logger: logger)
        let replaced = known.flatMap { $0.url == host.hubURL ? $0.replaced : nil } ?? host.hubURL
        let json: JSONValue = ["url": .string(url), "replaces": .string(replaced)]
        try await files.writeDurably(urlPath, json.encoded, mode: 0o600)
    }

    /// Returns `nil` if the hub has never announced a URL.
    func announcedURL(logger: Logger) async throws -> (url: String, replaced: String)? {
        let file = RecoverableFile(urlPath, files: files)
        guard try await file.exists() else { return nil }
        let content = try await file.read(limit: Self.limit, logger: logger) { _ = try JSONValue(parsing: $0) }
        let json = try JSONValue(parsing: content)
        return json["url"]?.stringValue.map { ($0, json["replaces"]?.stringValue ?? "") }
    }

    /// Returns `nil` if the host has never moved.
    func load(logger: Logger) async throws -> HubAssignment? {
        let file = RecoverableFile(path, files: files)
        guard try await file.exists() else { return nil }
        return try Self.parse(try await file.read(limit: Self.limit, logger: logger) { _ = try Self.parse($0) })
    }

    /// Forgets the hub and its keys, so that the one in the configuration counts again.
    public func remove() async throws {
        let revisionKey = HostIdentityStore(directory: host.dataDirectory, files: files).revisionKeyPath
        for file in [urlPath, caPath, revisionKey, path] { try await RecoverableFile(file, files: files).remove() }
    }

    private static func parse(_ content: [UInt8]) throws -> HubAssignment {
        let hub = HubAssignment(json: try JSONValue(parsing: content))
        guard ServerURL(root: hub.url)?.isHTTPS == true else {
            throw StatusError(.invalid, "the URL \"\(hub.url)\" of the assigned hub must start with https://")
        }
        for ca in [hub.ca, hub.hostCA] { _ = try CertificateInfo.roots(in: PEM(text: ca)) }
        _ = try SignatureVerifier(pem: PEM(text: hub.revisionKey))
        return hub
    }

    /// Makes the host trust the hub, and no longer the former one. The last write marks this as done, and leaves the
    /// host without a certificate, so that it registers again with its key.
    func install(_ hub: HubAssignment) async throws {
        let identity = HostIdentityStore(directory: host.dataDirectory, files: files)
        guard var registration = try await identity.registration() else { return }
        guard try await !files.exists(caPath) || registration.caBundle.text != hub.hostCA else { return }
        try await files.writeDurably(caPath, Array(hub.ca.utf8), mode: 0o600)
        try await identity.save(revisionKey: SignatureVerifier(pem: PEM(text: hub.revisionKey)))
        try await admitHosts(of: hub)
        if hub.isLocal { try await link(to: hub) }
        registration.caBundle = PEM(text: hub.hostCA)
        registration.certificate = PEM(text: "")
        try await identity.save(registration)
    }

    /// kube-apiserver reloads its client CAs without a restart.
    private func admitHosts(of hub: HubAssignment) async throws {
        let layout = try await files.nodeLayout()
        guard try await files.exists(layout.clientCABundle) else { return }
        let clusterCA = try await files.clientCAs(of: layout)
        try await files.writeDurably(layout.clientCABundle, clusterCA + Array(hub.hostCA.utf8), mode: 0o644)
    }

    /// Makes the host a client of a local hub, unless it runs that hub. A client removes the data of an earlier one.
    private func link(to hub: HubAssignment) async throws {
        let layout = LocalHubLayout(host: host)
        let own = layout.hub + "/pki/ca.pem"
        if try await files.exists(own), try await files.read(own, limit: Self.limit) == Array(hub.ca.utf8) { return }
        var placement = HubPlacement(role: .client)
        placement.hubs = [ServerURL(root: hub.url)?.host].compactMap(\.self)
        try await layout.save(placement, to: files)
    }
}

extension AgentConfiguration {
    /// Returns the configuration with the hub that the host's cluster has moved to, if any, and completes that change.
    /// The hub has the URL that it has last announced.
    public func withAssignedHub(files: any FileStore, logger: Logger) async throws -> AgentConfiguration {
        let store = AssignedHubStore(host: self, files: files)
        var current = try await withMove(in: store, logger: logger)
        // With a damaged file, the earlier URL is the best that is left.
        if let announced = try? await store.announcedURL(logger: logger), announced.replaced == current.hubURL {
            current.hubURL = announced.url
        }
        return current
    }

    private func withMove(in store: AssignedHubStore, logger: Logger) async throws -> AgentConfiguration {
        guard let hub = try await store.load(logger: logger) else { return self }
        try await store.install(hub)
        var current = self
        current.assignedHub = hub
        current.isLocallyManaged = hub.isLocal
        current.hubURL = hub.isLocal ? Self.localHubURL : hub.url
        current.caFile = store.caPath
        current.tokenFile = nil
        return current
    }
}
