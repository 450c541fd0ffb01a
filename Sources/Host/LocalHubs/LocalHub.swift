import APIMachinery
import APIServer
import CorbelAPI
import Digests
import Effects
public import HostStorage
import HubConnection
import HubSync
import KubeClient
import PKI
import ResourceClient

/// The hub and the member of its etcd on this host. Every step can be interrupted and repeated.
public struct LocalHub: Sendable {
    private static let hubUnit = "corbel-hub", storeUnit = "corbel-hub-store"
    /// In the order in which they stop.
    public static let units = [hubUnit, storeUnit]

    let layout: LocalHubLayout
    let effects: HostEffects

    public init(layout: LocalHubLayout, effects: HostEffects) {
        self.layout = layout
        self.effects = effects
    }

    private var files: any FileStore { effects.files }

    // MARK: Services

    /// Runs the services of a role, and removes the data that it must not keep.
    func converge(to placement: HubPlacement, isClosed: Bool = false) async throws {
        let hub = layout.hubArguments(placement, isClosed: isClosed)
        if hub == nil { try await set(Self.hubUnit, nil) }
        if placement.role == .migrating, try await !files.exists(layout.store + "/member.pem") {
            try await installStoreCA(
                .selfSigned(commonName: "Corbel hub store", now: effects.time.now, random: effects.random))
        }
        try await set(Self.storeUnit, layout.storeArguments(placement))
        if hub != nil { try await set(Self.hubUnit, hub) }
        if placement.role == .client || placement.role == .candidate { try await files.remove(layout.store) }
        guard placement.role == .client, try await files.exists(layout.hub) else { return }
        for entry in try await files.list(layout.hub) where entry.name != "audit" {
            try await files.remove("\(layout.hub)/\(entry.name)")
        }
    }

    /// Stops the services, and keeps their data.
    public func stop() async throws {
        for unit in Self.units { try await set(unit, nil) }
    }

    /// A unit runs only while its file exists, and with the arguments in it, so a new agent restarts nothing.
    private func set(_ unit: String, _ arguments: [String]?) async throws {
        let path = "\(layout.runtime)/\(unit).env"
        let wanted = arguments.map { Array("OPTIONS=\($0.joined(separator: " "))\n".utf8) }
        if try await files.exists(path), try await read(path) != wanted {
            try await effects.services.stop(unit)
            try await files.remove(path)
        }
        guard let wanted else { return }
        try await files.makeDirectory(layout.runtime, mode: 0o700)
        try await files.writeDurably(path, wanted, mode: 0o600)
        try await effects.services.start(unit)
    }

    // MARK: The store

    /// Saves etcd's CA, and issues the certificate of this member and its hub, which lasts as long as the CA.
    func installStoreCA(_ ca: CertificateAuthority) async throws {
        var profile = CertificateProfile.server(layout.host.name, reachedAs: [layout.host.address, "127.0.0.1"])
        profile.usages = CertificateUsage.allCases
        let member = try ca.issue(
            profile, now: effects.time.now, validity: .seconds(3650 * 86_400), random: effects.random)
        let content: [(String, PEM)] = [
            ("ca.key", try ca.privateKey), ("ca.pem", ca.certificate), ("member.key", try member.privateKey.pem),
            ("member.pem", member.certificate),
        ]
        try await files.makeDirectory(layout.store, mode: 0o700)
        for (name, pem) in content { try await files.writeDurably("\(layout.store)/\(name)", pem.bytes, mode: 0o600) }
    }

    func hasStoreData() async throws -> Bool { try await files.exists(layout.storeData + "/member/wal") }

    /// Whether this host's member has a quorum.
    func isStoreHealthy() async throws -> Bool {
        let request = HTTPRequest("GET", LocalHubLayout.storeURL + "/health", timeout: .seconds(10))
        let http = try await httpClient(as: "member", in: layout.store)
        return (try? await http.send(request, limit: 64 << 10))?.status == 200
    }

    // MARK: The hub

    func ca() async throws -> [UInt8] { try await read(layout.hub + "/pki/ca.pem") }

    func administrator() async throws -> any ResourceClient {
        KubeClient(
            server: LocalHubLayout.url(ofHubAt: "127.0.0.1"),
            httpClient: try await httpClient(as: "admin", in: layout.hub + "/pki"), registry: .hub,
            userAgent: "corbel-agent")
    }

    func makeLinkCode() async throws -> (code: LinkCode, expires: Timestamp) {
        let (secret, expires) = (RegistrationSecret(from: effects.random), effects.time.now + LinkCode.validity)
        var token = RegistrationToken(namespace: HubPlacement.project, name: secret.id)
        token.secretDigest = secret.secretDigest
        token.expires = expires
        token.maxUses = 1
        _ = try await administrator().create(token, by: "corbel-agent")
        let fingerprint = PairingCode(ofKey: try CertificateInfo(pem: PEM(bytes: try await ca())).fingerprint)
        return (LinkCode(address: layout.host.address, token: secret, fingerprint: fingerprint), expires)
    }

    /// Returns an administrator's kubeconfig that is valid for a day.
    func kubeconfig(for user: String, server: String) async throws -> JSONValue {
        let key = PEM(bytes: try await read(layout.hub + "/pki/ca.key"))
        let issuer = try CertificateAuthority(certificate: PEM(bytes: try await ca()), privateKey: key)
        let profile = CertificateProfile.client("corbel:local:\(user)", organizations: [UserInfo.mastersGroup])
        let issued = try issuer.issue(
            profile, now: effects.time.now, validity: .seconds(86_400), random: effects.random)
        return Kubeconfig(
            name: "corbel", server: server, caBundle: issuer.certificate.bytes, userName: user,
            certificate: issued.certificate.bytes, privateKey: try issued.privateKey.pem.bytes
        ).json
    }

    /// Returns a cluster's kubeconfig, which is issued to the user, so that the audit logs name them.
    func kubeconfig(ofCluster name: String, for user: String) async throws -> String {
        let own = try await kubeconfig(for: user, server: LocalHubLayout.url(ofHubAt: layout.host.address))
        let path = "\(layout.runtime)/\(effects.random.uuid()).kubeconfig"
        try await files.writeDurably(path, own.encoded, mode: 0o600)
        do {
            let output = try await corbel(
                ["cluster", "kubeconfig", name, "--kubeconfig=\(path)"], timeout: .seconds(100))
            try await files.remove(path)
            return String(repairing: output)
        } catch {
            try? await files.remove(path)
            throw error
        }
    }

    /// Applies objects to the project of the hosts, in order, unless their plan has errors.
    ///
    /// - Throws: `StatusError` for the first object that the hub refuses.
    func apply(_ objects: [JSONValue]) async throws {
        try await requireValidPlan(of: objects)
        let client = try await administrator()
        var options = WriteOptions(fieldManager: "corbel")
        options.validation = .strict
        for json in objects {
            var object = Unstructured(json: json)
            object.namespace = HubPlacement.project
            object.json["status"] = nil
            object.json["metadata", "managedFields"] = nil
            _ = try await client.patch(object.key, .apply, object.json, subresource: nil, options)
        }
    }

    /// The API server would store a cluster whose charts take long to render, and only warn of it.
    private func requireValidPlan(of objects: [JSONValue]) async throws {
        let http = try await httpClient(as: "admin", in: layout.hub + "/pki")
        func post(_ operation: String, _ body: JSONValue) async throws -> JSONValue {
            let path = "/plan/v1/namespaces/\(HubPlacement.project)/\(operation)"
            let url = LocalHubLayout.url(ofHubAt: "127.0.0.1") + path
            let request = HTTPRequest("POST", url, body: body.encoded, timeout: .seconds(600))
            return try await http.send(request, limit: 16 << 20).document(from: url)
        }
        for object in objects { _ = try await post("objects", object) }
        let digests = objects.map { SHA256Digest.prefixed(of: $0.encoded) }
        let plan = try await post("plan", ["objects": JSONValue(digests)])
        let errors = (plan["errors"]?.arrayValue ?? []).compactMap { $0["message"]?.stringValue }
        guard errors.isEmpty else { throw StatusError(.invalid, errors.joined(separator: "; ")) }
    }

    /// Runs the hub's program as its administrator, for work that needs code which the agent does not link: YAML, the
    /// hub's stores and its accounts. Returns the output.
    ///
    /// - Throws: `invalid`, with the program's errors.
    @discardableResult
    func corbel(_ arguments: [String], input: [UInt8] = [], timeout: Duration = .seconds(600)) async throws -> [UInt8] {
        var command = Command(LocalHubLayout.program, arguments, input: input, outputLimit: 4 << 20, timeout: timeout)
        command.environment["KUBECONFIG"] = layout.hub + "/admin.kubeconfig"
        command.environment["CORBEL_ERROR_FORMAT"] = "json"
        let result = try await effects.commands.run(command)
        if result.isSuccess { return result.output }
        // A user of the local UI has no use for the hints, which are about a command line.
        let errors = result.errorOutput.split(separator: 0x0A).compactMap {
            (try? JSONValue(parsing: $0))?["message"]?.stringValue
        }
        let fallback = "corbel \(arguments[0]) failed: \(result.failureReason)"
        throw StatusError(.invalid, errors.isEmpty ? fallback : errors.prefix(40).joined(separator: "; "))
    }

    private func httpClient(as name: String, in directory: String) async throws -> any HTTPClient {
        var identity = ClientIdentity(
            caBundle: try await read("\(directory)/ca.pem"), certificate: try await read("\(directory)/\(name).pem"),
            privateKey: try await read("\(directory)/\(name).key"))
        identity.retriesConnections = false
        return try effects.httpClient(identity)
    }

    private func read(_ path: String) async throws -> [UInt8] { try await files.read(path, limit: 64 << 10) }
}
