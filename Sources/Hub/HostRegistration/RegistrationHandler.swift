public import APIServer
import CorbelAPI
public import Effects
public import PKI
public import ResourceClient

/// Issues certificates to hosts, receives their heartbeats, and passes users' requests on to them.
///
///     POST /registration/v1alpha1/hosts   {"name", "signingRequest", "token"?, "namespace"?, "address"?,
///                                          "certificate"?}
///     POST /registration/v1alpha1/renew   {"signingRequest"}           with the certificate to renew
///     POST /registration/v1alpha1/heartbeat  {}                        with the host's certificate
///     POST /registration/v1alpha1/answer  {"id", "text"}               with the host's certificate
///
/// The first two give an approved host {"state", "namespace", "name", "certificate", "authority", "revisionKey"}. The
/// host keeps the first `revisionKey` that it receives, and accepts only revisions that are signed with it. A heartbeat
/// returns {"state", "requests"?: {"logs"?, "restart"?, "connect"?}}: each ``HostRequest``, until the host has answered
/// it, and {"cluster"} while users want connections to the host's cluster (``SiteConnectionHandler``).
///
/// A token approves the host that presents it, unless the token says otherwise, and determines its namespace. The
/// host may keep using the token after it has expired or was deleted, and is known by its key once it has neither token
/// nor certificate. A new host without a token must have been announced by creating its EdgeHost, and waits until that
/// is approved. So does a host that presents a certificate of this hub but has no EdgeHost: either the hub was
/// restored from a backup that is older than the host, or the EdgeHost was deleted. An EdgeHost belongs to the key that
/// its spec approves, or otherwise to the first that registered as it; any other key is refused for as long as the
/// EdgeHost exists.
public struct RegistrationHandler: RequestHandler {
    public static let pathPrefix = "/registration/v1alpha1/"

    /// How long a host's certificate is valid. The host renews it in the last third.
    public static let certificateValidity = Duration.seconds(30 * 86_400)

    let client: any ResourceClient
    let authority: CertificateAuthority
    let time: any TimeSource
    let random: any RandomSource
    let monitor: HeartbeatMonitor
    let budget: HostWriteBudget
    private let revisionKey: PEM
    private let connections: SiteConnections
    /// Admits one use of a token at a time. If a thousand hosts are switched on together, each would otherwise have to
    /// try again whenever another one was faster.
    private let tokenAccess = AsyncSemaphore(width: 1)
    /// Admits a few searches through all namespaces at a time. Each costs a read for every namespace, and any client
    /// may cause one.
    private let searchAccess = AsyncSemaphore(width: 4)

    /// - Parameters:
    ///   - client: A client that acts as the server itself.
    ///   - revisionKey: The public part of the key that signs revisions.
    public init(
        client: any ResourceClient, authority: CertificateAuthority, time: any TimeSource, random: any RandomSource,
        monitor: HeartbeatMonitor, budget: HostWriteBudget, revisionKey: PEM, connections: SiteConnections
    ) {
        self.client = client
        self.authority = authority
        self.time = time
        self.random = random
        self.monitor = monitor
        self.budget = budget
        self.revisionKey = revisionKey
        self.connections = connections
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            guard request.method == "POST" else {
                throw StatusError(.methodNotAllowed, "registration accepts only POST")
            }
            // Only a registered host has logs to send.
            let limit = HostIdentity(request.user) == nil ? 64 << 10 : 2 << 20
            guard request.body.count <= limit else {
                throw StatusError(.requestEntityTooLarge, "a registration must not exceed \(limit) bytes")
            }
            let body = try Self.body(of: request)
            switch request.path.dropFirst(Self.pathPrefix.count) {
            case "hosts": return try await register(body)
            case "renew": return try await renew(body, request.user)
            case "heartbeat": return try await heartbeat(request.user)
            case "answer": return try await answer(body, request.user)
            default: throw StatusError(.notFound, "the server could not find the requested resource")
            }
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    private static func body(of request: APIRequest) throws -> JSONValue {
        if request.body.isEmpty { return [:] }
        do {
            return try JSONValue(parsing: request.body)
        } catch {
            throw StatusError(.badRequest, "the body is not a JSON document: \(error)")
        }
    }

    // MARK: Registration

    private func register(_ body: JSONValue) async throws -> APIResponse {
        let signingRequest = try Self.signingRequest(in: body)
        let name = try Self.name(in: body)
        let host: EdgeHost
        if let text = body["token"]?.stringValue {
            host = try await registerByToken(text, name, signingRequest)
        } else {
            host = try await registerAnnounced(name, signingRequest, body)
        }
        if host.isApproved { return try await issue(signingRequest, to: host, body) }
        return Self.waiting(try await note(signingRequest, body, on: host), signingRequest)
    }

    private static func signingRequest(in body: JSONValue) throws -> SigningRequest {
        guard let text = body["signingRequest"]?.stringValue else {
            throw StatusError(.badRequest, "signingRequest: is required: a certificate signing request in PEM format")
        }
        return try SigningRequest(pem: PEM(text: text))
    }

    private static func name(in body: JSONValue) throws -> String {
        let name = body["name"]?.stringValue ?? ""
        let isValid = name.wholeMatch(of: /[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?/) != nil
        guard isValid else {
            throw StatusError(
                .badRequest,
                "name: \"\(name.prefix(80))\" is not a valid host name: use at most 63 lower-case letters, digits "
                    + "and '-', "
                    + "starting and ending with a letter or digit"
            )
        }
        return name
    }

    private func registerByToken(_ text: String, _ name: String, _ request: SigningRequest) async throws -> EdgeHost {
        guard let token = try await token(behind: text) else {
            // A token may be deleted while its hosts wait for approval. Their keys identify them.
            guard let known = try await host(registeredAs: name, with: request) else {
                throw StatusError(.unauthorized, "token: is unknown; ask for a new one")
            }
            try check(request, for: known)
            return known
        }
        guard let present = try await client.find(EdgeHost.self, namespace: token.namespace, name: name) else {
            try checkValidity(of: token)
            return try await create(name, request, from: token)
        }
        try check(request, for: present)
        // A host that registers again because a response was lost does not count as another use, and decisions made
        // about it in the meantime stand.
        if present.isRegistered(with: request) { return present }
        do {
            try checkValidity(of: token)
            // Nothing is counted either if the key was approved before, by an operator or by this handler just before
            // a crash.
            if present.expectedKeyDigest == nil { try await use(token) }
        } catch let error as StatusError where error.reason == .unauthorized {
            // The host was announced: it waits for approval, as it would without a token.
            try requireKnownKey(of: present, request)
            return present
        }
        var host = try await approve(present, by: token)
        host.json["status", "registrationToken"] = .string(token.name)
        return host
    }

    /// Takes a use of a token before the host exists: a token never registers more hosts than it may, and a crash in
    /// between costs a use.
    private func use(_ token: RegistrationToken) async throws {
        await tokenAccess.enter()
        defer { tokenAccess.leave() }
        while true {
            var token = RegistrationToken(try await client.get(token.key))
            try checkValidity(of: token)
            try checkUses(of: token)
            // Whoever may write the status may have set any number, and an overflow would end the hub.
            token.uses = min(token.uses, .max - 1) + 1
            token.json["status", "lastUsed"] = .string(time.now.rfc3339)
            do {
                _ = try await client.updateStatus(token, by: "registration")
                return
            } catch let error as StatusError where error.reason == .conflict {
                // A user or another hub was faster. Whoever is first succeeds, so this ends.
                continue
            }
        }
    }

    private func approve(_ host: EdgeHost, by token: RegistrationToken) async throws -> EdgeHost {
        guard token.approves, !host.isApproved else { return host }
        var host = host
        host.isApproved = true
        return try await client.update(host, by: "registration")
    }

    /// Returns the token with this secret, even if it has expired: hosts that registered with it in time keep using it.
    /// Every unknown secret gets the same response, so that guessing reveals nothing about existing tokens.
    ///
    /// Whoever knows a token can create another one with the same secret in a project of their own. Only the oldest
    /// counts, so that nobody diverts new hosts to another project.
    private func token(behind text: String) async throws -> RegistrationToken? {
        guard let secret = RegistrationSecret(text) else { return nil }
        let tokens = try await client.list(RegistrationToken.self).filter {
            $0.name == secret.id && secret.matches(secretDigest: $0.secretDigest ?? "")
        }
        return tokens.min { ($0.creationTimestamp?.rfc3339 ?? "") < ($1.creationTimestamp?.rfc3339 ?? "") }
    }

    /// Returns the EdgeHost that a key has registered as, in any namespace, because only the token determined which.
    /// Returns `nil` if there are several, since nothing tells them apart.
    private func host(registeredAs name: String, with request: SigningRequest) async throws -> EdgeHost? {
        await searchAccess.enter()
        defer { searchAccess.leave() }
        var known: [EdgeHost] = []
        // Search by namespace: there are far fewer namespaces than hosts.
        for namespace in try await client.list(Namespace.self) {
            let host = try await client.find(EdgeHost.self, namespace: namespace.name, name: name)
            if let host, host.isRegistered(with: request) { known.append(host) }
        }
        return known.count == 1 ? known.first : nil
    }

    /// Returns the error for a new host whose token admits no more hosts. Its disk may have been made months ago, and
    /// nobody at the machine can give it another token, so the error also names the way that needs none.
    private static func refusal(of token: RegistrationToken, _ reason: String) -> StatusError {
        StatusError(
            .unauthorized,
            "token: \(token.name) \(reason); ask the hub's administrator for a new one, or for an EdgeHost with "
                + "this host's name in the namespace \(token.namespace): the host then waits for approval")
    }

    private func checkValidity(of token: RegistrationToken) throws {
        if token.isRevoked { throw Self.refusal(of: token, "was revoked") }
        guard let expires = token.expires, time.now < expires else {
            throw Self.refusal(of: token, "expired" + (token.expires.map { " at \($0)" } ?? ""))
        }
    }

    private func checkUses(of token: RegistrationToken) throws {
        guard let limit = token.maxUses, token.uses >= limit else { return }
        throw Self.refusal(of: token, "has registered \(token.uses) hosts, but may register only \(limit)")
    }

    /// Creates the EdgeHost with its key from the start: without one, an approved EdgeHost would accept any key.
    private func create(
        _ name: String, _ request: SigningRequest, from token: RegistrationToken
    ) async throws -> EdgeHost {
        var host = EdgeHost(namespace: token.namespace, name: name)
        host.isApproved = token.approves
        host.json["spec", "signingRequestDigest"] = .string(request.publicKeyDigest)
        host.labels = token.json["spec", "hostLabels"]?.stringMap ?? [:]
        let status: JSONValue = ["registrationToken": .string(token.name)]
        host.json["status"] = status
        // First, because a host that is told to wait registers again, which must not cost another use.
        try budget.spend(on: host)
        try await use(token)
        host = try await client.create(host, by: "registration")
        // A new object is stored without a status.
        host.json["status"] = status
        return host
    }

    private func registerAnnounced(
        _ name: String, _ request: SigningRequest, _ body: JSONValue
    ) async throws -> EdgeHost {
        let namespace = body["namespace"]?.stringValue ?? "default"
        var known = try await client.find(EdgeHost.self, namespace: namespace, name: name)
        if known == nil, try isCertified(request, as: HostIdentity(namespace: namespace, name: name), body) {
            var forgotten = EdgeHost(namespace: namespace, name: name)
            forgotten.json["spec", "signingRequestDigest"] = .string(request.publicKeyDigest)
            known = try await client.create(forgotten, by: "registration")
        }
        if known?.accepts(request) != true {
            // A host that has lost its certificate does not know which namespace its token determined.
            known = try await host(registeredAs: name, with: request) ?? known
        }
        guard let host = known else {
            throw StatusError(
                .unauthorized,
                "no token was sent, and the EdgeHost \(namespace)/\(name) does not exist: send a token, or create "
                    + "the EdgeHost"
            )
        }
        try check(request, for: host)
        try requireKnownKey(of: host, request)
        return host
    }

    /// Refuses a host without a valid token if its EdgeHost was approved for any key: any machine could claim it.
    private func requireKnownKey(of host: EdgeHost, _ request: SigningRequest) throws {
        guard host.isApproved, host.expectedKeyDigest == nil else { return }
        throw StatusError(
            .unauthorized,
            "the EdgeHost \(host.namespace)/\(host.name) was approved before its key was known: set "
                + "spec.signingRequestDigest to \(request.publicKeyDigest) if that is the digest of this host's key, "
                + "or send a valid token")
    }

    /// Returns whether the host presents a certificate that this hub has issued to its key under this name.
    private func isCertified(
        _ request: SigningRequest, as identity: HostIdentity, _ body: JSONValue
    ) throws -> Bool {
        guard let text = body["certificate"]?.stringValue else { return false }
        let certificate = try CertificateInfo(pem: PEM(text: text))
        return certificate.publicKeyDigest == request.publicKeyDigest
            && certificate.subject.commonName == identity.commonName
            && certificate.rejection(by: authority.info, for: .clientAuthentication, at: time.now) == nil
    }

    /// Checks whether a key may register as an existing EdgeHost: it has to be the first, or the expected one.
    private func check(_ request: SigningRequest, for host: EdgeHost) throws {
        if host.isRevoked {
            throw StatusError(.forbidden, "the EdgeHost \(host.namespace)/\(host.name) is revoked")
        }
        if host.accepts(request) { return }
        let remedy =
            host.consumerCluster.map {
                "and put that name in place of \(host.name) in the pool of the EdgeCluster \($0)"
            } ?? "or delete the EdgeHost first"
        throw StatusError(
            .conflict,
            "the EdgeHost \(host.namespace)/\(host.name) belongs to another key; if this is a new machine, give it a "
                + "new name, \(remedy)")
    }

    /// Records what the host reports about itself, and the expiry time of its certificate if it gets one.
    private func note(
        _ request: SigningRequest, _ body: JSONValue, on host: EdgeHost, certifiedUntil end: Timestamp? = nil
    ) async throws -> EdgeHost {
        var host = host
        let before = host
        host.json["status", "publicKeyDigest"] = .string(request.publicKeyDigest)
        if let end { host.json["status", "certificateExpires"] = .string(end.rfc3339) }
        if let address = body["address"]?.stringValue {
            host.json["status", "address"] = .string(String(address.prefix(253)))
        }
        guard host != before else { return host }
        try budget.spend(on: host)
        return try await client.updateStatus(host, by: "registration")
    }

    private static func waiting(_ host: EdgeHost, _ request: SigningRequest) -> APIResponse {
        let message =
            "the EdgeHost \(host.namespace)/\(host.name) requires approval; compare the key before you approve it"
        let json: JSONValue = [
            "state": "Unapproved", "message": .string(message), "publicKeyDigest": .string(request.publicKeyDigest),
            "namespace": .string(host.namespace), "name": .string(host.name),
        ]
        return .document(.init(status: 202, body: json.encoded))
    }

    /// Issues a certificate. The EdgeHost records the key first: from then on, the key identifies the host.
    private func issue(_ request: SigningRequest, to host: EdgeHost, _ body: JSONValue) async throws -> APIResponse {
        let identity = HostIdentity(namespace: host.namespace, name: host.name)
        let certificate = try authority.sign(
            request, as: .client(identity.commonName, organizations: HostIdentity.groups(ofUID: host.uid)),
            now: time.now,
            validity: Self.certificateValidity, random: random)
        let end = try CertificateInfo(pem: certificate).validity.notAfter
        _ = try await note(request, body, on: host, certifiedUntil: end)
        let json: JSONValue = [
            "state": "Approved", "namespace": .string(host.namespace), "name": .string(host.name),
            "certificate": .string(certificate.text), "authority": .string(authority.certificate.text),
            "revisionKey": .string(revisionKey.text),
        ]
        return .document(.init(status: 201, body: json.encoded))
    }

    // MARK: Registered hosts

    /// Issues a new certificate to a host that has a valid one. The key may be new: the old certificate
    /// vouches for it.
    private func renew(_ body: JSONValue, _ user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await registered(user)
        let request = try Self.signingRequest(in: body)
        return try await issue(request, to: host, [:])
    }

    private func heartbeat(_ user: UserInfo) async throws -> APIResponse {
        let (identity, host) = try await registered(user)
        await monitor.heard(identity)
        var answer: JSONValue = ["state": "Approved"]
        for request in openRequests(to: host) { answer["requests", request.kind.rawValue] = request.json }
        if let cluster = host.consumerCluster,
            connections.areWanted(by: EdgeCluster.key(namespace: host.namespace, name: cluster))
        {
            answer["requests", "connect"] = ["cluster": .string(cluster)]
        }
        return .document(.init(body: answer.encoded))
    }

    func registered(_ user: UserInfo) async throws -> (HostIdentity, EdgeHost) {
        guard let identity = HostIdentity(user) else {
            throw StatusError(.unauthorized, "this request requires the certificate of a registered host")
        }
        let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name)
        let isKnown = host.map { $0.isRevoked || HostIdentity.isUser(user, hostWithUID: $0.uid) } ?? false
        guard isKnown else {
            // Not `forbidden`, so that the host registers again.
            throw StatusError(
                .unauthorized,
                "no EdgeHost \(identity.namespace)/\(identity.name) has this certificate; the host has to register "
                    + "again"
            )
        }
        guard let host, host.isAuthorized(as: user) else {
            throw StatusError(.forbidden, "the EdgeHost \(identity.namespace)/\(identity.name) is not approved")
        }
        return (identity, host)
    }
}

extension EdgeHost {
    /// The key that may register as this host: the one that has its certificate. Before there is one, it
    /// is the approved key, since any client may have registered first; if none was approved, it is the
    /// first that registered.
    fileprivate var expectedKeyDigest: String? {
        let approved = json["spec", "signingRequestDigest"]?.stringValue
        return certificateExpiry == nil ? approved ?? registeredKeyDigest : registeredKeyDigest ?? approved
    }

    /// Whether this key may register as the host.
    fileprivate func accepts(_ request: SigningRequest) -> Bool {
        expectedKeyDigest.map { $0 == request.publicKeyDigest } ?? true
    }

    private var registeredKeyDigest: String? { json["status", "publicKeyDigest"]?.stringValue }

    /// Whether this key has registered before.
    fileprivate func isRegistered(with request: SigningRequest) -> Bool {
        registeredKeyDigest == request.publicKeyDigest
    }
}
