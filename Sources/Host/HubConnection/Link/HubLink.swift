public import Components
public import CorbelAPI
public import Effects
import HostStateMachine
public import HostStorage
import HubSync
import KubeClient
public import Logging
public import PKI
public import ResourceClient
public import Snapshots

/// The host's link to the hub: registration, certificate renewal, and the one connection of the clients that act as
/// this host. ``HubSession`` decides when to connect.
public actor HubLink {
    /// The number of ``closedConnections`` at which the certificate counts as rejected.
    private static let closedConnectionLimit = 5

    public nonisolated let session = Observed(SessionState())

    private let configuration: AgentConfiguration
    private let files: any FileStore
    private let time: any TimeSource
    private let makeHTTPClient: @Sendable (ClientIdentity) throws -> any HTTPClient
    private let store: HostIdentityStore
    private let logger: Logger

    private var record: HostRegistrationRecord?
    /// Whether the record is on the disk.
    private var isSaved = true
    private var key: PrivateKey?
    /// The project in which the host waits for approval; `nil` if it does not.
    private var pendingProject: String?
    /// The host's certificate with the site's proxy and CAs; `nil` until it has registered.
    private var ownIdentity: ClientIdentity?
    private var hubCA: [UInt8] = []
    /// The address of the neighbour whose relay the host uses.
    private var neighbour: String?
    private var authenticatedClient: (any HTTPClient)?
    /// Sent when `authenticatedClient` is replaced.
    private var replacement = Signal()
    /// The key that signs the hub's revisions; `nil` until a hub has sent it.
    public private(set) var revisionKey: SignatureVerifier?
    /// Whether the hub rejects the certificate: it is expired or damaged, a clock is or was wrong, or the hub has lost
    /// the EdgeHost. The host then registers again without a token; the hub recognizes its key or its certificate.
    private var isCertificateRejected = false
    /// The number of consecutive connections that closed before a response. A server that rejects a certificate during
    /// the handshake gives no other sign; one that restarts or is overloaded closes a few.
    private var closedConnections = 0
    /// The site's proxy and CAs, which apply only to the hub, not to the site's own servers.
    private var site = SiteProperties()
    /// The hub's time in its response to the last heartbeat.
    public private(set) var heartbeatTime: HubTime?

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        self.init(
            configuration, files: effects.files, time: effects.time, httpClient: effects.httpClient, logger: logger)
    }

    init(
        _ configuration: AgentConfiguration, files: any FileStore, time: any TimeSource,
        httpClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient, logger: Logger
    ) {
        self.configuration = configuration
        self.files = files
        self.time = time
        self.logger = logger
        makeHTTPClient = httpClient
        store = HostIdentityStore(directory: configuration.dataDirectory, files: files)
    }

    // MARK: Registration

    /// Registers the host, retrying until the hub has issued a certificate.
    ///
    /// - Parameters:
    ///   - labels: The labels that the host asks for if the hub creates its EdgeHost.
    ///   - report: Receives the status after each attempt that does not succeed.
    public func register(
        labels: [String: String] = [:], report: @Sendable (RegistrationStatus) async -> Void = { _ in }
    ) async throws -> HostRegistrationRecord {
        if let record { return record }
        if let known = try await store.registration() {
            for path in store.damagedFiles(of: known) {
                logger.warning(
                    "an identity file is damaged or missing; requesting it from the hub", metadata: ["file": "\(path)"])
            }
            await deleteToken()
            return try await adopt(known)
        }
        var failures = 0
        var state: RegistrationStatus.State?
        while true {
            let token = try await token()
            let previous = state
            do {
                if let fresh = try await requestCertificate(
                    in: configuration.namespace, token: token, labels: labels, waits: state == .unapproved)
                {
                    try await store.save(fresh)
                    await deleteToken()
                    return try await adopt(fresh)
                }
                (failures, state) = (0, .unapproved)
            } catch let error as StatusError {
                (failures, pendingProject) = (failures + 1, nil)
                state = .failed(error.reason, message: error.message)
                // The log goes to the screen too, where repetitions would scroll the status away.
                logger.log(
                    level: state == previous ? .debug : .warning, "cannot register",
                    metadata: ["error": "\(error.message(byClock: time.now))"])
            }
            // A damaged key is one of the errors that were just logged.
            if let state, let code = try? await pairingCode() {
                await report(
                    RegistrationStatus(
                        state: state, name: configuration.name, project: pendingProject ?? configuration.namespace,
                        address: configuration.address, hubURL: configuration.hubURL, code: code,
                        hasToken: token != nil))
            }
            try await time.sleep(for: .seconds(1).doubled(failures, upTo: .seconds(64)))
        }
    }

    /// Saves a registration with a token that approves the host, or throws the hub's refusal.
    public func registerOnce(token: String, labels: [String: String]) async throws {
        guard let fresh = try await requestCertificate(in: configuration.namespace, token: token, labels: labels) else {
            throw StatusError(.forbidden, "\(configuration.name) is not approved: approve it at the hub, and try again")
        }
        try await store.save(fresh)
    }

    /// Requests a certificate from another hub and discards it, which shows that hub that this host could follow.
    public func testRegistration(at other: HubAssignment, as host: HostRegistrationRecord) async throws {
        let key = try await store.key(logger: logger)
        let request = try SigningRequest(CertificateSubject(commonName: host.name), key: key)
        let body: JSONValue = [
            "name": .string(host.name), "namespace": .string(host.namespace),
            "signingRequest": .string(request.pem.text),
        ]
        var identity = ClientIdentity(caBundle: Array(other.ca.utf8))
        if !other.isLocal { identity = identity.routed(to: ServerURL(root: other.url)?.host ?? "", by: site) }
        _ = try Self.record(in: try await post("hosts", body, to: other.url, through: makeHTTPClient(identity)))
    }

    public func pairingCode() async throws -> PairingCode {
        PairingCode(ofKey: try await store.key(logger: logger).publicKeyDigest)
    }

    private func adopt(_ fresh: HostRegistrationRecord) async throws -> HostRegistrationRecord {
        key = try await store.key(logger: logger)
        revisionKey = try await knownRevisionKey()
        record = fresh
        try await use(site)
        return fresh
    }

    /// Returns this host's identity for servers of the given CAs, PEM.
    ///
    /// - Precondition: The host has registered.
    public func identity(trusting caBundle: [UInt8]) throws -> ClientIdentity {
        guard let record, let key else { preconditionFailure("the host has not registered") }
        return ClientIdentity(
            caBundle: caBundle, certificate: record.certificate.bytes, privateKey: try key.pem.bytes)
    }

    public func caBundle() async throws -> [UInt8] {
        try await RecoverableFile(configuration.caFile, files: files).read(limit: 64 << 10, logger: logger) {
            _ = try CertificateInfo.roots(in: PEM(bytes: $0))
        }
    }

    /// Requests the hub's time in a way that works with any clock. The connection is not verified, so it carries no
    /// credentials and no other request.
    public func signedTime(effects: HostEffects) async throws -> HubTime {
        let (cas, key) = (try await CertificateInfo.roots(in: PEM(bytes: caBundle())), try await knownRevisionKey())
        return try await withUnverifiedClient {
            try await HubTime(signedBy: cas, or: key, from: url, through: $0, effects: effects)
        }
    }

    /// Makes a request that a host needs before it can open a session again.
    ///
    /// Between two attempts at a session, `neighbour` is merely the one that has failed last. The request therefore
    /// also goes directly to the hub.
    private func withUnverifiedClient<Value>(_ request: (any HTTPClient) async throws -> Value) async throws -> Value {
        var identity = routed(ClientIdentity(), by: site)
        (identity.verifiesServer, identity.sharesConnections, identity.retriesConnections) = (false, false, false)
        if neighbour != nil, let value = try? await request(routedClient(identity)) { return value }
        try Task.checkCancellation()
        return try await request(makeHTTPClient(identity))
    }

    /// Follows the hub's announcements of new keys. They are signed, so the connection need not be verified, and a host
    /// that has missed a whole rotation finds its way back.
    ///
    /// - Returns: The digest of the announcements.
    func followKeyAnnouncements() async throws -> String? {
        guard let known = try await store.revisionKey() else { return nil }
        let request = HTTPRequest("GET", "\(url)\(HubMessage.caPath)?announcements=1", timeout: .seconds(30))
        let response = try await withUnverifiedClient { try await $0.send(request, limit: 1 << 20).document(from: url) }
        let announcements = (response["announcements"]?.arrayValue ?? []).map { KeyAnnouncement(json: $0) }
        let bundle = PEM(bytes: try await caBundle())
        let next = KeyAnnouncement.following(announcements, caBundle: bundle, revisionKey: known)
        let digest = KeyAnnouncement.digest(of: announcements)
        guard next.caBundle != bundle || next.revisionKey != known else { return digest }
        // The key comes last, because only the old one verifies the announcement.
        try await files.writeDurably(configuration.caFile, next.caBundle.bytes, mode: 0o644)
        try await store.save(revisionKey: next.revisionKey)
        revisionKey = next.revisionKey
        logger.notice("following the hub's new keys")
        try await use(site)
        return digest
    }

    public func token() async throws -> String? {
        guard let file = configuration.tokenFile else { return nil }
        // The hub recognizes a host that has lost its certificate by its key.
        if try await !files.exists(file), try await store.hasKey() { return nil }
        let text = String(repairing: try await files.read(file, limit: 4096))
        return text.filter { !$0.isWhitespace }
    }

    /// Deletes the registration token, which the host no longer needs: whoever steals the machine could register other
    /// hosts with it. A token file outside the agent's data directory stays, since it may be shared.
    private func deleteToken() async {
        guard let file = configuration.tokenFile, file.hasPrefix(configuration.dataDirectory + "/") else { return }
        do {
            try await files.remove(file)
        } catch {
            logger.warning("cannot delete the registration token", metadata: ["file": "\(file)", "error": "\(error)"])
        }
    }

    /// Attempts to register once. Returns `nil` while the host awaits approval.
    ///
    /// - Parameters:
    ///   - certificate: The host's certificate from an earlier registration.
    ///   - waits: Whether the hub holds its response for a while, unless a user decides about the host.
    private func requestCertificate(
        in namespace: String, token: String?, certificate: PEM? = nil, labels: [String: String] = [:],
        waits: Bool = false
    ) async throws -> HostRegistrationRecord? {
        let key = try await store.key(logger: logger)
        var body: JSONValue = [
            "name": .string(configuration.name), "namespace": .string(namespace),
            "address": .string(configuration.address),
            "signingRequest": .string(
                try SigningRequest(CertificateSubject(commonName: configuration.name), key: key).pem.text),
        ]
        body["token"] = token.map { .string($0) }
        body["inventory"] = (try? await files.hardware())?.json
        if !labels.isEmpty { body["labels"] = JSONValue(labels) }
        // An empty certificate would get a parse error instead of the hub's instructions.
        if let certificate, !certificate.text.isEmpty { body["certificate"] = .string(certificate.text) }
        if waits { body["wait"] = true }
        let anonymous = try routedClient(routed(ClientIdentity(caBundle: try await caBundle()), by: site))
        let response = try await post("hosts", body, through: anonymous, timeout: .seconds(waits ? 90 : 30))
        if response["state"]?.stringValue == "Unapproved" {
            let project = response["namespace"]?.stringValue ?? namespace
            let code = PairingCode(ofKey: try key.publicKeyDigest)
            logger.log(
                level: pendingProject == nil ? .notice : .debug, "waiting for approval",
                metadata: ["project": "\(project)", "pairingCode": "\(code)"])
            pendingProject = project
            return nil
        }
        pendingProject = nil
        try await saveRevisionKey(in: response)
        return try Self.record(in: response)
    }

    private static func record(in response: JSONValue) throws -> HostRegistrationRecord {
        guard let namespace = response["namespace"]?.stringValue, let name = response["name"]?.stringValue,
            let certificate = response["certificate"]?.stringValue, let caBundle = response["caBundle"]?.stringValue
        else { throw StatusError(.internalError, "the hub's response to the registration has no certificate") }
        return HostRegistrationRecord(
            namespace: namespace, name: name, certificate: PEM(text: certificate), caBundle: PEM(text: caBundle))
    }

    /// Returns the key that signs the hub's revisions; `nil` until a hub has sent it. If its file is damaged, the
    /// result is a random key: the host rejects all revisions, and its site keeps running.
    private func knownRevisionKey() async throws -> SignatureVerifier? {
        do {
            return try await store.revisionKey()
        } catch let error as StatusError {
            logger.warning(
                "rejecting all revisions: the revision key is damaged", metadata: ["error": "\(error.message)"])
            return try Signer().verifier
        }
    }

    /// Saves the key that signs the hub's revisions, unless the host has one: an attacker who controls the hub but
    /// lacks its key must not be able to replace it. A different key does not invalidate the certificate in the
    /// response, which the host also needs at its site.
    private func saveRevisionKey(in response: JSONValue) async throws {
        // Older hubs do not send it, and a newer one may send a kind of key that this version does not know.
        guard let text = response["revisionKey"]?.stringValue, let sent = try? SignatureVerifier(pem: PEM(text: text))
        else { return }
        guard let known = try await knownRevisionKey() else { return try await store.save(revisionKey: sent) }
        guard sent != known else { return }
        logger.warning(
            """
            rejecting revisions, which the hub signs with an unknown key; if the key was replaced on purpose, copy \
            pki/revisions.pem from the hub's data directory to this file on every host, and restart corbel-agent
            """, metadata: ["file": "\(store.revisionKeyPath)"])
    }

    private func post(
        _ path: String, _ body: JSONValue, to hubURL: String? = nil, through httpClient: any HTTPClient,
        timeout: Duration = .seconds(30)
    ) async throws -> JSONValue {
        let url = "\(hubURL ?? configuration.hubURL)/registration/v1alpha1/\(path)"
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        let response = try await httpClient.send(
            HTTPRequest("POST", url, headers: headers, body: body.encoded, timeout: timeout), limit: 1 << 20)
        return try response.document(from: url)
    }

    // MARK: Site properties

    /// The DNS name or the IP address of the hub.
    private var server: String { ServerURL(root: configuration.hubURL)?.host ?? "" }

    /// Makes new connections to the hub, with the proxy and the CAs of these properties.
    public func use(_ properties: SiteProperties) async throws {
        site = properties
        guard record != nil else { return }
        hubCA = try await caBundle()
        let fingerprints = PEM(bytes: hubCA).blocks.suffix(8).compactMap { try? CertificateInfo(pem: $0).fingerprint }
        session.change { $0.hubCAs = fingerprints }
        ownIdentity = try await newIdentity(for: properties)
        try reconnect()
    }

    /// A local hub is behind no proxy.
    private func routed(_ identity: ClientIdentity, by properties: SiteProperties) -> ClientIdentity {
        configuration.isLocallyManaged ? identity : identity.routed(to: server, by: properties)
    }

    private func reconnect() throws {
        authenticatedClient = try ownIdentity.map(routedClient)
        exchange(&replacement, with: Signal()).send()
    }

    private func routedClient(_ identity: ClientIdentity) throws -> any HTTPClient {
        guard let neighbour else { return try makeHTTPClient(identity) }
        return try RelayedHTTPClient(
            identity, hubURL: url, hubCA: hubCA, through: neighbour, makeClient: makeHTTPClient)
    }

    /// What this host dials to reach the hub: the hub itself, or the site's proxy.
    public var nextHop: SocketEndpoint? {
        ownIdentity?.proxy ?? ServerURL(root: url).map { SocketEndpoint(host: $0.host, port: $0.port) }
    }

    private func newIdentity(for properties: SiteProperties) async throws -> ClientIdentity {
        var identity = routed(try self.identity(trusting: try await caBundle()), by: properties)
        identity.sharesConnections = false
        identity.retriesConnections = false
        return identity
    }

    /// Returns a client of a bucket, through the site's proxy.
    public func snapshots(in bucket: SnapshotBucket, secret: Secret) throws -> BucketSnapshots {
        try BucketSnapshots(bucket, secret: secret, time: time) { identity, url in
            let origin = url.split(separator: "/").prefix(2).joined(separator: "//")
            return try externalClient(identity, of: ServerURL(root: origin)?.host ?? "")
        }
    }

    /// Returns the URL of the proxy through which the site reaches a bucket, with its credentials; `nil` for none.
    public func proxy(for bucket: SnapshotBucket) -> String? {
        guard let host = ServerURL(bucket.url)?.host, let url = site.proxy?.url(for: host) else { return nil }
        return "http://" + (url.credentials.map { "\($0)@" } ?? "")
            + "\(SocketEndpoint(host: url.host, port: url.port))"
    }

    /// Returns a client of a server outside the site, through the site's proxy.
    public func externalClient(_ identity: ClientIdentity, of host: String) throws -> any HTTPClient {
        var routed = identity.routed(to: host, by: site)
        // Any CA bundle replaces the system's trust store, which a public service needs.
        if identity.caBundle.isEmpty { routed.caBundle = [] }
        return try makeHTTPClient(routed)
    }

    /// Returns why a heartbeat fails over a new, direct connection; `nil` if it succeeds.
    ///
    /// - Parameter properties: The properties to try; `nil` for the current ones.
    public func failureToConnect(with properties: SiteProperties? = nil) async throws -> String? {
        let identity = try await newIdentity(for: properties ?? site)
        do {
            try await sendHeartbeat(through: try makeHTTPClient(identity), timeout: .seconds(10))
            return nil
        } catch let error as StatusError {
            // NIOSSL compares an IP address in a certificate with the peer of the socket, which is the proxy.
            let needsName = identity.proxy != nil && IPAddress(server) != nil
            return error.message + (needsName ? "; through a proxy, the hub's URL must contain a DNS name" : "")
        }
    }

    /// Sends a heartbeat to another URL of the hub, over a new connection.
    ///
    /// - Throws: ``StatusError`` unless the server there has a certificate of the hub's CA, and accepts this host.
    public func confirmHub(at other: String) async throws {
        guard let server = ServerURL(root: other), server.isHTTPS, server.credentials == nil else {
            throw StatusError(.invalid, "it must be https://HOST:PORT")
        }
        var identity = try await self.identity(trusting: caBundle()).routed(to: server.host, by: site)
        identity.sharesConnections = false
        try await sendHeartbeat(to: other, through: try makeHTTPClient(identity), timeout: .seconds(30))
    }

    /// Returns the content of the host's task for site properties; `nil` if it has none.
    public func siteAssignment() async throws -> SiteAssignment? {
        try await post("site", [:], through: httpClient())["assignment"].map { SiteAssignment(json: $0) }
    }

    // MARK: A registered host

    /// The address of the hub, such as `https://hub:7443`.
    public nonisolated var url: String { configuration.hubURL }
    public nonisolated var assignment: HubAssignment? { configuration.assignedHub }

    /// Returns a client of the hub that acts as this host.
    ///
    /// - Precondition: The host has registered.
    public func client() -> any ResourceClient { registeredClient }

    /// Returns such a client for reads that are repeated.
    public func cachingClient() -> CachingHubClient {
        CachingHubClient(hub: registeredClient, session: session, time: time)
    }

    private var registeredClient: KubeClient {
        KubeClient(
            server: configuration.hubURL, httpClient: httpClient(), registry: .hub, userAgent: "corbel-agent")
    }

    /// Opens the host's end of a user's connection to an EdgeCluster, or to its own EdgeHost.
    ///
    /// - Parameter id: The ID in the hub's request.
    /// - Precondition: The host has registered.
    public func connection(forUserOf target: ObjectKey, id: String) async throws -> ByteConnection {
        try await registeredClient.connect(.host, to: target, id: id)
    }

    /// Returns a client that acts as this host.
    ///
    /// - Precondition: The host has registered.
    public func httpClient() -> any HTTPClient { SessionHTTPClient(hub: self) }

    /// Without a session, requests fail at once, so that all parts of the agent keep to its backoff.
    fileprivate func sessionClient() throws -> any HTTPClient {
        guard let failure = session.value.failure else { return registeredHTTPClient }
        // A refusal of the session says nothing about the request.
        var error = StatusError(.serviceUnavailable, failure.message)
        error.connectionFailure = failure.connectionFailure
        throw error
    }

    private var registeredHTTPClient: any HTTPClient {
        guard let authenticatedClient else { preconditionFailure("the host has not registered") }
        return authenticatedClient
    }

    /// Responds to a user's request. Logs are long and the link may be slow, so the timeout is ten minutes.
    public func respond(with text: String, to id: String) async throws {
        let body: JSONValue = ["id": .string(id), "text": .string(text)]
        _ = try await post("response", body, through: httpClient(), timeout: .seconds(600))
    }

    /// Has the hub store the key that opens the host's encrypted data without its TPM.
    public func upload(recoveryKey: String) async throws {
        _ = try await post("recovery-key", ["key": .string(recoveryKey)], through: httpClient(), timeout: .seconds(30))
    }

    /// Sends the events and the usage that the host has recorded.
    public func upload(history: JSONValue) async throws {
        _ = try await post("history", history, through: httpClient(), timeout: .seconds(120))
    }

    // MARK: The session

    /// Opens a session over a new connection, which all clients use from then on.
    ///
    /// - Parameter neighbour: The address of the host whose relay to use; `nil` to connect directly.
    /// - Returns: The session, and a signal for when a new certificate or proxy calls for another.
    func openSession(through neighbour: String?) async throws -> (HTTPStream, replacement: Signal) {
        self.neighbour = neighbour
        try reconnect()
        try await maintainCertificate()
        let cached = session.change { $0.cache.offerVersions() }.map { "\(CachedVersion.parameter)=\($0)" }
        let query = cached.isEmpty ? "" : "?" + cached.joined(separator: "&")
        let (request, replacement) = (HTTPRequest("GET", url + HubMessage.sessionPath + query), replacement)
        let stream = try await registeredHTTPClient.open(request)
        guard stream.status == 200 else {
            let body = try await stream.body.first { _ in true }
            throw HTTPResponse(status: stream.status, body: body ?? []).error(from: request.url)
        }
        (closedConnections, isCertificateRejected) = (0, false)
        return (stream, replacement)
    }

    func sendHeartbeat() async throws { try await sendHeartbeat(through: registeredHTTPClient, timeout: .seconds(30)) }

    private func sendHeartbeat(to other: String? = nil, through client: any HTTPClient, timeout: Duration) async throws
    {
        let request = HTTPRequest("POST", (other ?? url) + HubMessage.heartbeatPath, timeout: timeout)
        let response = try await client.send(request, limit: 1 << 16)
        guard (200..<300).contains(response.status) else { throw response.error(from: request.url) }
        heartbeatTime = HubTime(dateOf: response, uptime: time.uptime)
    }

    /// Finds out from the failure of a session whether the host needs a new certificate.
    func record(_ failure: StatusError) {
        closedConnections = failure.connectionFailure == .closed ? closedConnections + 1 : 0
        if failure.reason == .unauthorized || closedConnections >= Self.closedConnectionLimit {
            isCertificateRejected = true
        }
    }

    /// Renews the certificate in time. A failure is only logged: users still need the session, to request the logs.
    func maintainCertificate() async throws {
        do {
            try await renewIfDue()
            if !isSaved, let record {
                try await store.save(record)
                isSaved = true
            }
        } catch let error as StatusError {
            logger.warning("cannot renew the certificate", metadata: ["error": "\(error.message(byClock: time.now))"])
        } catch let error as EffectError {
            logger.warning("cannot renew or save the certificate", metadata: ["error": "\(error.message)"])
        }
    }

    private func renewIfDue() async throws {
        guard let record else { return }
        let validity = try? CertificateInfo(pem: record.certificate).validity
        let now = time.now
        // Let the hub decide about a certificate that is damaged, or not valid yet by this clock.
        let isUsable = !isCertificateRejected && now <= (validity?.notAfter ?? now)
        let isDue = validity?.isDueForRenewal(at: now) ?? false
        guard !isUsable || isDue || record.caBundle.text.isEmpty else { return }
        let fresh =
            isUsable
            ? try await renew(record)
            : try await requestCertificate(in: record.namespace, token: nil, certificate: record.certificate)
        guard let fresh else { return }
        (closedConnections, isCertificateRejected) = (0, false)
        // The certificate is used before it is saved: with a full disk, the host would otherwise request another one
        // with every heartbeat, and be unreachable once the old one has expired.
        isSaved = false
        _ = try await adopt(fresh)
        logger.notice("renewed the certificate")
    }

    private func renew(_ record: HostRegistrationRecord) async throws -> HostRegistrationRecord {
        let key = try await store.key(logger: logger)
        let request = try SigningRequest(CertificateSubject(commonName: record.name), key: key)
        let response = try await post(
            "renew", ["signingRequest": .string(request.pem.text)], through: registeredHTTPClient)
        try await saveRevisionKey(in: response)
        return try Self.record(in: response)
    }
}

/// Sends requests over the connection that the host has at that moment.
private struct SessionHTTPClient: HTTPClient {
    let hub: HubLink

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await hub.sessionClient().send(request, limit: limit)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream { try await hub.sessionClient().open(request) }
}

extension HTTPResponse {
    /// Returns the JSON of a successful response.
    public func document(from url: String) throws -> JSONValue {
        guard (200..<300).contains(status), let json = try? JSONValue(parsing: body) else { throw error(from: url) }
        return json
    }

    fileprivate func error(from url: String) -> StatusError {
        // A proxy may respond in place of the hub.
        (try? JSONValue(parsing: body)).map { StatusError(json: $0) }
            ?? StatusError(.serviceUnavailable, "the response from \(url) has status \(status) and no JSON")
    }
}
