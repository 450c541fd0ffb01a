import CorbelAPI
import Effects
import KubeClient
import Logging
import PKI
import ResourceClient

/// The host's link to the hub: registration, certificate renewal, heartbeats, and a client that acts as this host.
actor HubLink {
    private let configuration: AgentConfiguration
    private let files: any FileStore
    private let time: any TimeSource
    private let realTime: any TimeSource
    private let makeHTTPClient: @Sendable (ClientIdentity) throws -> any HTTPClient
    private let store: HostIdentityStore
    private let logger: Logger

    private var record: HostRegistrationRecord?
    /// Whether the record is on the disk.
    private var isSaved = true
    private var key: PrivateKey?
    private var current: (any HTTPClient)?
    /// The key that signs the hub's revisions; `nil` until a hub has sent it.
    private(set) var revisionKey: SignatureVerifier?
    /// Whether the hub rejects the certificate: it has expired or is damaged, the clock of either side is wrong or
    /// was wrong when the certificate was issued, or the hub has lost the EdgeHost. The host then registers again,
    /// without the token, which is used up: the hub recognises its key, or else its certificate.
    private var isRefused = false
    /// The number of consecutive connections that closed before an answer. A server that rejects a certificate during
    /// the handshake gives no other sign; a server that restarts closes one.
    private var closedConnections = 0
    /// The uptime at which the hub last answered.
    private(set) var lastAnswer: Duration?
    /// The users' requests that came with the last heartbeat, by kind; `nil` if there are none. See ``HostRequests``.
    private(set) var requests: JSONValue?

    init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        self.init(
            configuration, files: effects.files, time: effects.time, realTime: effects.realTime,
            httpClient: { identity in
                // Only the hub is reached through the proxy, not the site's own servers.
                var identity = identity
                identity.proxy = configuration.proxy
                return try effects.httpClient(identity)
            }, logger: logger)
    }

    init(
        _ configuration: AgentConfiguration, files: any FileStore, time: any TimeSource, realTime: any TimeSource,
        httpClient: @escaping @Sendable (ClientIdentity) throws -> any HTTPClient, logger: Logger
    ) {
        self.configuration = configuration
        self.files = files
        self.time = time
        self.realTime = realTime
        self.logger = logger
        makeHTTPClient = httpClient
        store = HostIdentityStore(directory: configuration.dataDirectory, files: files)
    }

    // MARK: Registration

    /// Registers the host, retrying until the hub has issued a certificate.
    func register() async throws -> HostRegistrationRecord {
        if let record { return record }
        if let known = try await store.registration() {
            for path in store.damagedFiles(of: known) {
                logger.warning(
                    """
                    \(path) is damaged or missing: the host continues as \(known.namespace)/\(known.name), and \
                    requests the content from the hub
                    """)
            }
            await deleteToken()
            return try await adopt(known)
        }
        var failures = 0
        while true {
            do {
                if let fresh = try await ask(in: configuration.namespace, token: try await token()) {
                    try await store.save(fresh)
                    await deleteToken()
                    return try await adopt(fresh)
                }
                failures = 0
            } catch let error as StatusError {
                failures = min(failures + 1, 6)
                logger.warning("registration: \(error.message(byClock: realTime.now))")
            }
            try await time.sleep(for: .seconds(1 << failures))
        }
    }

    private func adopt(_ fresh: HostRegistrationRecord) async throws -> HostRegistrationRecord {
        key = try await store.key(logger: logger)
        revisionKey = try await knownRevisionKey()
        record = fresh
        current = try makeHTTPClient(try identity(trusting: try await authority()))
        return fresh
    }

    /// Returns this host's identity for servers of the given authorities, PEM.
    ///
    /// - Precondition: The host has registered.
    func identity(trusting authorities: [UInt8]) throws -> ClientIdentity {
        guard let record, let key else { preconditionFailure("a host has an identity after it has registered") }
        return ClientIdentity(
            authorities: authorities, certificate: record.certificate.bytes, privateKey: try key.pem.bytes)
    }

    private func authority() async throws -> [UInt8] {
        try await RecoverableFile(configuration.authorityFile, files: files).read(limit: 64 << 10, logger: logger) {
            _ = try CertificateInfo.roots(in: PEM(bytes: $0))
        }
    }

    private func token() async throws -> String? {
        guard let file = configuration.tokenFile else { return nil }
        // The hub recognises a host that has lost its certificate by its key.
        if try await !files.exists(file), try await store.hasKey() { return nil }
        let text = String(decoding: try await files.read(file, limit: 4096), as: UTF8.self)
        return text.filter { !$0.isWhitespace }
    }

    /// Deletes the registration token, which the host no longer needs: a thief of the host could register others with
    /// it. A token file outside the agent's data directory stays, since it may serve others too.
    private func deleteToken() async {
        guard let file = configuration.tokenFile, file.hasPrefix(configuration.dataDirectory + "/") else { return }
        do {
            try await files.remove(file)
        } catch {
            logger.warning("cannot delete the registration token \(file): \(error)")
        }
    }

    /// Attempts to register once. Returns `nil` while the host awaits approval.
    ///
    /// - Parameter certificate: The host's certificate from an earlier registration.
    private func ask(
        in namespace: String, token: String?, certificate: PEM? = nil
    ) async throws -> HostRegistrationRecord? {
        let key = try await store.key(logger: logger)
        var body: JSONValue = [
            "name": .string(configuration.name), "namespace": .string(namespace),
            "address": .string(configuration.address),
            "signingRequest": .string(
                try SigningRequest(CertificateSubject(commonName: configuration.name), key: key).pem.text),
        ]
        body["token"] = token.map { .string($0) }
        // The hub refuses to read an empty one, instead of saying what the host needs.
        if let certificate, !certificate.text.isEmpty { body["certificate"] = .string(certificate.text) }
        let anonymous = try makeHTTPClient(ClientIdentity(authorities: try await authority()))
        let answer = try await post("hosts", body, through: anonymous)
        if answer["state"]?.stringValue == "Unapproved" {
            let message = answer["message"]?.stringValue ?? "the host is waiting for approval"
            let digest = try key.publicKeyDigest
            logger.notice("\(message); the digest of its key is \(digest)")
            return nil
        }
        try await keepRevisionKey(in: answer)
        return try Self.record(in: answer)
    }

    private static func record(in answer: JSONValue) throws -> HostRegistrationRecord {
        guard let namespace = answer["namespace"]?.stringValue, let name = answer["name"]?.stringValue,
            let certificate = answer["certificate"]?.stringValue, let authority = answer["authority"]?.stringValue
        else { throw StatusError(.internalError, "the hub's response to the registration has no certificate") }
        return HostRegistrationRecord(
            namespace: namespace, name: name, certificate: PEM(text: certificate), authority: PEM(text: authority))
    }

    /// Returns the key that signs the hub's revisions; `nil` until a hub has sent it. If its file is damaged, the
    /// result is a key that nobody has: the host accepts no revisions, and its site continues to run.
    private func knownRevisionKey() async throws -> SignatureVerifier? {
        do {
            return try await store.revisionKey()
        } catch let error as StatusError {
            logger.warning("this host accepts no revisions from the hub: \(error.message)")
            return try Signer().verifier
        }
    }

    /// Saves the key that signs the hub's revisions, unless the host has one: an attacker who controls the hub
    /// but lacks its key must not be able to replace it. A different key does not invalidate the certificate in the
    /// answer, which the host also needs at its site.
    private func keepRevisionKey(in answer: JSONValue) async throws {
        // Older hubs do not send it, and a newer one may send a kind of key that this version does not know.
        guard let text = answer["revisionKey"]?.stringValue, let sent = try? SignatureVerifier(pem: PEM(text: text))
        else { return }
        guard let known = try await knownRevisionKey() else { return try await store.save(revisionKey: sent) }
        guard sent != known else { return }
        let remedy =
            "if the key was replaced on purpose, copy pki/revisions.pem from the hub's data directory to "
            + "\(store.revisionKeyPath) on every host, and restart corbel-agent"
        logger.warning("the hub signs revisions with an unknown key, and this host accepts none of them; \(remedy)")
    }

    private func post(
        _ path: String, _ body: JSONValue, through httpClient: any HTTPClient, timeout: Duration = .seconds(30)
    ) async throws -> JSONValue {
        let url = "\(configuration.hubURL)/registration/v1alpha1/\(path)"
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        let reply = try await httpClient.send(
            HTTPRequest("POST", url, headers: headers, body: body.encoded, timeout: timeout), limit: 1 << 20)
        // A proxy may respond in place of the hub.
        guard let json = try? JSONValue(parsing: reply.body) else {
            throw StatusError(.serviceUnavailable, "the response from \(url) has status \(reply.status) and no JSON")
        }
        guard (200..<300).contains(reply.status) else { throw StatusError(json: json) }
        lastAnswer = time.uptime
        return json
    }

    // MARK: A registered host

    /// Returns a client of the hub that acts as this host.
    ///
    /// - Precondition: The host has registered.
    func client() -> any ResourceClient { registeredClient }

    private var registeredClient: KubeClient {
        KubeClient(
            server: configuration.hubURL, httpClient: registeredHTTPClient, registry: .hub, userAgent: "corbel-agent")
    }

    /// Opens a connection for the next user of the cluster. It receives nothing until there is one.
    ///
    /// - Parameter id: A random text.
    /// - Precondition: The host has registered.
    func connection(forUserOf cluster: ObjectKey, id: String) async throws -> ByteConnection {
        try await registeredClient.connect(.host, to: cluster, id: id)
    }

    /// Returns a client that acts as this host.
    ///
    /// - Precondition: The host has registered.
    func httpClient() -> any HTTPClient { registeredHTTPClient }

    private var registeredHTTPClient: any HTTPClient {
        guard let current else { preconditionFailure("a host speaks to the hub after it has registered") }
        return current
    }

    /// Sends heartbeats and renews the certificate in time, until it is cancelled.
    func keepAlive() async throws {
        while true {
            // A failed renewal does not stop the heartbeats.
            do {
                try await renewIfDue()
                if !isSaved, let record {
                    try await store.save(record)
                    isSaved = true
                }
            } catch let error as StatusError {
                logger.warning(
                    "the certificate cannot be renewed: \(error.message(byClock: realTime.now)); retrying")
            } catch let error as EffectError {
                // The disk may be full. Users find that out from the logs, which they request through heartbeats.
                logger.warning("the certificate cannot be renewed or saved: \(error.message); retrying")
            }
            do {
                requests = try await post("heartbeat", [:], through: registeredHTTPClient)["requests"]
                closedConnections = 0
            } catch let error as StatusError {
                // They may expire before the hub answers again.
                requests = nil
                logger.debug("heartbeat: \(error.message)")
                closedConnections = error.connectionFailure == .closed ? closedConnections + 1 : 0
                isRefused = error.reason == .unauthorized || closedConnections > 1
            }
            try await time.sleep(for: configuration.heartbeatInterval)
        }
    }

    /// Answers a user's request. The answer may be long and the link slow, so it may take ten minutes.
    func answer(_ text: String, to id: String) async throws {
        let body: JSONValue = ["id": .string(id), "text": .string(text)]
        do {
            _ = try await post("answer", body, through: registeredHTTPClient, timeout: .seconds(600))
        } catch {
            // The next heartbeat that arrives brings them again.
            requests = nil
            throw error
        }
    }

    private func renewIfDue() async throws {
        guard let record else { return }
        let validity = try? CertificateInfo(pem: record.certificate).validity
        let now = realTime.now
        // Leave it to the hub to judge a certificate that is damaged, or not valid yet by this clock.
        let isUsable = !isRefused && now <= (validity?.notAfter ?? now)
        let isDue = validity?.isDueForRenewal(at: now) ?? false
        guard !isUsable || isDue || record.authority.text.isEmpty else { return }
        let fresh =
            isUsable
            ? try await renew(record)
            : try await ask(in: record.namespace, token: nil, certificate: record.certificate)
        guard let fresh else { return }
        isRefused = false
        // It is used before it is saved: with a full disk, the host would otherwise request another one with every
        // heartbeat, and be unreachable once the old one has expired.
        isSaved = false
        _ = try await adopt(fresh)
        logger.notice("the certificate was renewed")
    }

    private func renew(_ record: HostRegistrationRecord) async throws -> HostRegistrationRecord {
        let key = try await store.key(logger: logger)
        let request = try SigningRequest(CertificateSubject(commonName: record.name), key: key)
        let answer = try await post("renew", ["signingRequest": .string(request.pem.text)], through: registeredHTTPClient)
        try await keepRevisionKey(in: answer)
        return try Self.record(in: answer)
    }

    /// Whether the hub has answered within the last three heartbeat intervals.
    func isUp() -> Bool {
        lastAnswer.map { time.uptime - $0 <= configuration.heartbeatInterval * 3 } ?? false
    }
}
