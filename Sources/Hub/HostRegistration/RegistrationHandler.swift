import APIMachinery
public import APIServer
import CorbelAPI
public import Effects
import HubSync
public import PKI
import Provisioning
public import ResourceClient

/// Issues certificates to hosts, opens their sessions, and receives their responses to users' requests.
///
///     POST /registration/v1alpha1/hosts   {"name", "signingRequest", "token"?, "namespace"?, "address"?,
///                                          "certificate"?, "labels"?, "inventory"?, "wait"?}
///     POST /registration/v1alpha1/renew   {"signingRequest"}           with the certificate to renew
///     GET  /registration/v1alpha1/session?cached=                      with the host's certificate
///     POST /registration/v1alpha1/heartbeat                            with the host's certificate
///     POST /registration/v1alpha1/response  {"id", "text"}             with the host's certificate
///     POST /registration/v1alpha1/site                                 with the host's certificate
///     POST /registration/v1alpha1/recovery-key  {"key"}                with the host's certificate
///
/// The first two give an approved host {"state", "namespace", "name", "certificate", "caBundle", "revisionKey"}. The
/// host keeps the first `revisionKey` that it receives until a `KeyAnnouncement` replaces it, and accepts only
/// revisions that are signed with it. With "wait", the response to a host that is not approved is held until it is
/// worth registering again. A session is a stream of `HubMessage`s. When its EdgeHost changes, a host requests its site
/// properties, and gets {"assignment"?}.
///
/// A token approves the host that presents it, unless the token says otherwise, and determines its namespace. The
/// host may keep using the token after it has expired or was deleted, and its key identifies it if it has neither token
/// nor certificate.
///
/// Names are easy to guess, and a cluster trusts the names in its pools. So a name that a cluster lists, or whose
/// EdgeHost was pre-created, needs a token that is limited to it, or a user who has compared the pairing code.
///
/// A new host without a valid token needs a pre-created EdgeHost, and waits unless that is approved for its key. A host
/// that has a certificate of this hub but no EdgeHost, after a deletion or a restore of the hub, waits for approval.
///
/// An EdgeHost belongs to the key in `spec.signingRequestDigest`, or else to the first key that registered. Other keys
/// are rejected while the EdgeHost exists. Without a valid token, they get the same response as if it did not exist.
public struct RegistrationHandler: RequestHandler {
    public static let pathPrefix = "/registration/v1alpha1/"

    /// How long a host's certificate is valid. The host renews it in the last third.
    public static let certificateValidity = Duration.seconds(30 * 86_400)

    let client: any ResourceClient
    let ca: CertificateAuthority
    let time: any TimeSource
    let random: any RandomSource
    let monitor: HeartbeatMonitor
    let budget: HostWriteBudget
    private let revisionKey: PEM
    let sessions: HostSessions
    let authorizer: HostAuthorizer
    private let keys: HostKeyClaims
    /// The digest of the hub's announcements of new keys; `nil` if it has made none.
    public var keyAnnouncements: String?
    /// The URL that all hosts should use for the hub; `nil` if each keeps its own.
    public var hostURL: String?
    /// Serializes the updates of tokens. A thousand hosts that boot together would otherwise retry on conflicts.
    private let tokenAccess = AsyncSemaphore(width: 1)
    /// Limits concurrent searches for a host, since any client may cause one.
    private let searchAccess = AsyncSemaphore(width: 4)

    /// - Parameters:
    ///   - client: A client that acts as the server itself.
    ///   - revisionKey: The public part of the key that signs revisions.
    public init(
        client: any ResourceClient, ca: CertificateAuthority, time: any TimeSource, random: any RandomSource,
        monitor: HeartbeatMonitor, budget: HostWriteBudget, revisionKey: PEM, sessions: HostSessions,
        authorizer: HostAuthorizer, keys: HostKeyClaims
    ) {
        self.client = client
        self.ca = ca
        self.time = time
        self.random = random
        self.monitor = monitor
        self.budget = budget
        self.revisionKey = revisionKey
        self.sessions = sessions
        self.authorizer = authorizer
        self.keys = keys
    }

    public func handle(_ request: APIRequest) async -> APIResponse {
        do {
            if request.method == "GET", request.path == HubMessage.sessionPath {
                return try await openSession(request)
            }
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
            case "site": return try await siteAssignment(for: request.user)
            case "recovery-key": return try await receiveRecoveryKey(body, request.user)
            case "response": return try await receiveResponse(body, request.user)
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
            // The token of a provisioned machine has the hub approve its key, which pairs the host at its next attempt.
            let key = EdgeHost.key(namespace: Self.namespace(in: body), name: name)
            if try await client.redeem(text, of: key, for: signingRequest.publicKeyDigest),
                try await !client.exists(key)
            {
                throw StatusError(.serviceUnavailable, "the hub is creating the EdgeHost \(name); try again")
            }
            do {
                host = try await registerByToken(text, name, signingRequest, labels: Self.labels(in: body))
            } catch let error as StatusError where error.reason == .unauthorized {
                // The token may be baked into the host's disk, and a user may have approved its pairing code instead.
                guard let paired = try await pairedHost(name, signingRequest, body) else { throw error }
                host = paired
            }
        } else {
            host = try await registerWithoutToken(name, signingRequest, body)
        }
        if host.isApproved { return try await issue(signingRequest, to: host, body) }
        let recorded = try await recordStatus(signingRequest, body, on: host)
        if body["wait"] == true { try await waitForApproval(of: recorded) }
        return Self.pendingApproval(recorded, signingRequest)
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

    /// Returns the EdgeHost for which a user has approved this key, if there is one.
    private func pairedHost(_ name: String, _ request: SigningRequest, _ body: JSONValue) async throws -> EdgeHost? {
        await searchAccess.enter()
        defer { searchAccess.leave() }
        let host = try await client.find(EdgeHost.self, namespace: Self.namespace(in: body), name: name)
        guard let host, host.signingRequestDigest != nil, host.accepts(request) else { return nil }
        try check(request, for: host)
        return host
    }

    private static func namespace(in body: JSONValue) -> String { body["namespace"]?.stringValue ?? "default" }

    /// Returns the labels that a new host asks for, without invalid ones and those that programs act on.
    private static func labels(in body: JSONValue) -> [String: String] {
        let labels = (body["labels"]?.stringMap ?? [:]).filter { NameSyntax.hostLabelProblem($0.key, $0.value) == nil }
        return labels.count <= NameSyntax.hostLabelLimit ? labels : [:]
    }

    private func registerByToken(
        _ text: String, _ name: String, _ request: SigningRequest, labels: [String: String]
    ) async throws -> EdgeHost {
        guard let token = try await token(withSecret: text) else {
            // A token may be deleted while its hosts wait for approval. Their keys identify them.
            guard let known = try await host(registeredAs: name, with: request) else {
                throw StatusError(.unauthorized, "token: is unknown; request a new one")
            }
            try check(request, for: known)
            return known
        }
        guard let existing = try await client.find(EdgeHost.self, namespace: token.namespace, name: name) else {
            try await check(token, for: name)
            return try await create(name, request, from: token, labels: labels)
        }
        if !existing.admitsWithoutToken(request) { try await check(token, for: name) }
        try check(request, for: existing)
        // A host that registers again because a response was lost does not count as another use, and decisions made
        // about it in the meantime remain. One that waits for lack of the right token may have got that since.
        let isUndecided =
            !existing.isApproved && existing.signingRequestDigest == nil && existing.certificateExpiry == nil
        if existing.isRegistered(with: request), !(isUndecided && token.approves) { return existing }
        do {
            try await check(token, for: name)
            guard token.isLimited || existing.isApproved && existing.expectedKeyDigest != nil else {
                throw StatusError(
                    .unauthorized,
                    "token: \(token.name) is not limited to \(name), whose EdgeHost exists already; approve this "
                        + "host's pairing code, or use a token from `corbel token create --hosts \(name)`")
            }
            // Nothing is counted either if the key was approved before, by an operator or by this handler just before
            // a crash.
            if isUndecided || existing.expectedKeyDigest == nil { try await use(token) }
        } catch let error as StatusError where error.reason == .unauthorized {
            // The EdgeHost was pre-created: it waits for approval, as it would without a token.
            guard existing.admitsWithoutToken(request) else { throw error }
            return existing
        }
        var host = try await approve(existing, by: token)
        host.registrationToken = token.name
        return host
    }

    /// Counts a use of a token before the EdgeHost is created, so that `maxUses` is never exceeded. A crash in between
    /// wastes a use.
    private func use(_ token: RegistrationToken) async throws {
        await tokenAccess.enter()
        defer { tokenAccess.leave() }
        while true {
            var token = RegistrationToken(try await client.get(token.key))
            try checkValidity(of: token)
            try checkUses(of: token)
            // A user may have written any number to the status, and an overflow would crash the hub.
            token.uses = min(token.uses + 1, Int(Int32.max))
            token.lastUsed = time.now
            do {
                _ = try await client.updateStatus(token, by: "registration")
                return
            } catch let error as StatusError where error.reason == .conflict {
                // A user or another hub has written first. One writer always succeeds, so the loop ends.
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
    /// Anyone who knows a token can create another one with the same secret in a project of their own. Only the oldest
    /// counts, so that nobody diverts new hosts to another project.
    private func token(withSecret text: String) async throws -> RegistrationToken? {
        guard let secret = RegistrationSecret(text) else { return nil }
        let tokens = try await client.list(RegistrationToken.self, named: secret.id).filter {
            secret.matches(secretDigest: $0.secretDigest ?? "")
        }
        return tokens.min { ($0.creationTimestamp?.rfc3339 ?? "") < ($1.creationTimestamp?.rfc3339 ?? "") }
    }

    /// Returns the EdgeHost that a key has registered as, in any namespace, because only the token determined which.
    /// Returns `nil` if there are several, since the match is ambiguous.
    private func host(registeredAs name: String, with request: SigningRequest) async throws -> EdgeHost? {
        await searchAccess.enter()
        defer { searchAccess.leave() }
        let known = try await client.list(EdgeHost.self, named: name).filter { $0.isRegistered(with: request) }
        return known.count == 1 ? known.first : nil
    }

    /// Returns the error for a new host whose token admits no more hosts. The token may be baked into the host's
    /// disk, so the error also explains how to register without one.
    private static func tokenError(for token: RegistrationToken, _ reason: String) -> StatusError {
        StatusError(
            .unauthorized,
            "token: \(token.name) \(reason); ask the hub's administrator for a new one, or for an EdgeHost with "
                + "this host's name in the namespace \(token.namespace): the host then waits for approval")
    }

    /// Checks that a token is valid, and that its limits allow a name.
    private func check(_ token: RegistrationToken, for name: String) async throws {
        try checkValidity(of: token)
        guard token.hostNames.isEmpty || token.hostNames.contains(name) else {
            throw Self.tokenError(for: token, "is for other hosts than \(name)")
        }
        guard let clusterName = token.clusterName else { return }
        let cluster = try await client.find(EdgeCluster.self, namespace: token.namespace, name: clusterName)
        guard cluster?.listedHostKeys.contains(where: { $0.name == name }) == true else {
            throw Self.tokenError(for: token, "is for the cluster \(clusterName), which does not list \(name)")
        }
    }

    private func checkValidity(of token: RegistrationToken) throws {
        if token.isRevoked { throw Self.tokenError(for: token, "was revoked") }
        guard let expires = token.expires, time.now < expires else {
            throw Self.tokenError(for: token, "expired" + (token.expires.map { " at \($0)" } ?? ""))
        }
    }

    private func checkUses(of token: RegistrationToken) throws {
        guard let limit = token.maxUses, token.uses >= limit else { return }
        throw Self.tokenError(for: token, "has registered \(token.uses) hosts, but may register only \(limit)")
    }

    /// Creates the EdgeHost with its key from the start: without one, an approved EdgeHost would accept any key.
    private func create(
        _ name: String, _ request: SigningRequest, from token: RegistrationToken, labels: [String: String]
    ) async throws -> EdgeHost {
        var host = EdgeHost(namespace: token.namespace, name: name)
        try checkUses(of: token)
        try await keys.requireUnclaimed(request.publicKeyDigest, for: host)
        // Without the token's word for the key, an approval needs the pairing code.
        let vouches =
            token.isLimited
            ? true : try await client.list(EdgeCluster.self, namespace: host.namespace, with: .host, host.name).isEmpty
        host.isApproved = vouches && token.approves
        host.signingRequestDigest = vouches ? request.publicKeyDigest : nil
        host.labels = token.hostLabels.merging(labels) { ofToken, _ in ofToken }
        host.registrationToken = token.name
        // Check the budget and the tenant's limit first: a refused host registers again, which must not count as
        // another use.
        try budget.spend(on: host)
        var dryRun = WriteOptions(fieldManager: "registration")
        dryRun.isDryRun = true
        _ = try await client.create(Unstructured(host), dryRun)
        try await use(token)
        host = try await client.create(host, by: "registration")
        // A new object is stored without a status.
        host.registrationToken = vouches ? token.name : nil
        return host
    }

    private func registerWithoutToken(
        _ name: String, _ request: SigningRequest, _ body: JSONValue
    ) async throws -> EdgeHost {
        let namespace = Self.namespace(in: body)
        var known = try await client.find(EdgeHost.self, namespace: namespace, name: name)
        if known == nil, try isCertified(request, as: HostIdentity(namespace: namespace, name: name), body) {
            var recreated = EdgeHost(namespace: namespace, name: name)
            recreated.signingRequestDigest = request.publicKeyDigest
            known = try await client.create(recreated, by: "registration")
        }
        if known?.admitsWithoutToken(request) != true {
            // A host that has lost its certificate does not know which namespace its token determined.
            known = try await host(registeredAs: name, with: request) ?? known
        }
        // Anyone can send this request, so every refusal is the same and has nothing but what the request has.
        guard let host = known, host.admitsWithoutToken(request) else {
            throw StatusError(
                .unauthorized,
                "no token was sent, and there is no EdgeHost \(namespace)/\(name) for this host's key: send a token, "
                    + "or approve the host's pairing code; if another machine had this name, choose a new one")
        }
        try check(request, for: host)
        return host
    }

    /// Returns whether the host presents a certificate that this hub has issued to its key under this name.
    private func isCertified(
        _ request: SigningRequest, as identity: HostIdentity, _ body: JSONValue
    ) throws -> Bool {
        guard let text = body["certificate"]?.stringValue else { return false }
        let certificate = try CertificateInfo(pem: PEM(text: text))
        return certificate.publicKeyDigest == request.publicKeyDigest
            && certificate.subject.commonName == identity.commonName
            && certificate.rejection(by: ca.info, for: .clientAuthentication, at: time.now) == nil
    }

    /// Checks whether a key may register as an existing EdgeHost: it has to be the first, or the expected one.
    private func check(_ request: SigningRequest, for host: EdgeHost) throws {
        if host.isRevoked {
            throw StatusError(.forbidden, "the EdgeHost \(host.namespace)/\(host.name) is revoked")
        }
        if host.accepts(request) { return }
        guard host.publicKeyDigest != nil else {
            throw StatusError(
                .conflict,
                "the EdgeHost \(host.namespace)/\(host.name) expects another key; if its pairing code was mistyped, "
                    + "approve the host again")
        }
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
    private func recordStatus(
        _ request: SigningRequest, _ body: JSONValue, on host: EdgeHost, certifiedUntil end: Timestamp? = nil
    ) async throws -> EdgeHost {
        var host = host
        let before = host
        host.publicKeyDigest = request.publicKeyDigest
        if let end { host.certificateExpiry = end }
        if let address = body["address"]?.stringValue { host.address = String(address.prefix(253)) }
        if !host.isApproved {
            // For the user who approves the host. Anyone may have sent it, so only two numbers are kept.
            let inventory = HostInventory(json: body["inventory"] ?? [:])
            if let processors = inventory.processors, processors > 0 { host.inventory.processors = processors }
            if let bytes = inventory.memoryBytes, bytes > 0 { host.inventory.memoryBytes = bytes }
        }
        guard host != before else { return host }
        try budget.spend(on: host)
        do {
            return try await client.updateStatus(host, by: "registration")
        } catch let error as StatusError where error.reason == .conflict {
            // Controllers write to a new EdgeHost at once, for example if a cluster already names it.
            var current = EdgeHost(try await client.get(host.key))
            guard current.hasSameAccess(as: before) else { throw error }
            current.registrationToken = before.registrationToken
            return try await recordStatus(request, body, on: current, certifiedUntil: end)
        }
    }

    private static func pendingApproval(_ host: EdgeHost, _ request: SigningRequest) -> APIResponse {
        let message =
            "the EdgeHost \(host.namespace)/\(host.name) requires approval; compare its pairing code first"
        let json: JSONValue = [
            "state": "Unapproved", "message": .string(message), "publicKeyDigest": .string(request.publicKeyDigest),
            "namespace": .string(host.namespace), "name": .string(host.name),
        ]
        return .document(.init(status: 202, body: json.encoded))
    }

    /// Issues a certificate. The EdgeHost records the key first: from then on, the key identifies the host.
    private func issue(_ request: SigningRequest, to host: EdgeHost, _ body: JSONValue) async throws -> APIResponse {
        let identity = HostIdentity(namespace: host.namespace, name: host.name)
        let certificate = try ca.sign(
            request, as: .client(identity.commonName, organizations: HostIdentity.groups(ofUID: host.installationUID)),
            now: time.now,
            validity: Self.certificateValidity, random: random)
        let end = try CertificateInfo(pem: certificate).validity.notAfter
        try await keys.claim(request.publicKeyDigest, for: host)
        _ = try await recordStatus(request, body, on: host, certifiedUntil: end)
        let json: JSONValue = [
            "state": "Approved", "namespace": .string(host.namespace), "name": .string(host.name),
            "certificate": .string(certificate.text), "caBundle": .string(ca.certificate.text),
            "revisionKey": .string(revisionKey.text),
        ]
        return .document(.init(status: 201, body: json.encoded))
    }

    // MARK: Registered hosts

    /// Issues a new certificate to a host that has a valid one. The key may be new: the old certificate
    /// authenticates the request.
    private func renew(_ body: JSONValue, _ user: UserInfo) async throws -> APIResponse {
        let (_, host) = try await authorizedHost(of: user)
        let request = try Self.signingRequest(in: body)
        return try await issue(request, to: host, [:])
    }

    /// - Parameter mayLag: Whether the EdgeHost comes from the cache, which does not suffice for changing it.
    func authorizedHost(of user: UserInfo, mayLag: Bool = false) async throws -> (HostIdentity, EdgeHost) {
        guard let identity = HostIdentity(user) else {
            throw StatusError(.unauthorized, "this request requires the certificate of a registered host")
        }
        let stored = try await mayLag ? authorizer.objects.find(identity.key) : client.find(identity.key)
        let host = stored.map { EdgeHost($0) }
        let isKnown = host.map { $0.isRevoked || HostIdentity.isUser(user, hostWithUID: $0.installationUID) } ?? false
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
    /// The digest of the key that may register as this host, or its pairing code. Once a certificate is issued, that is
    /// the certified key. Until then, the approved key takes precedence over the first key that registered, which could
    /// be anyone's.
    fileprivate var expectedKeyDigest: String? {
        let approved = self.signingRequestDigest
        return self.certificateExpiry == nil ? approved ?? self.publicKeyDigest : self.publicKeyDigest ?? approved
    }

    /// Whether this key may register as the host.
    fileprivate func accepts(_ request: SigningRequest) -> Bool {
        expectedKeyDigest.map { PairingCode($0)?.matches(request.publicKeyDigest) == true } ?? true
    }

    /// Whether this key may register as the host, or learn that it is revoked, without a valid token. An EdgeHost that
    /// was approved for any key needs one: any machine could claim it.
    fileprivate func admitsWithoutToken(_ request: SigningRequest) -> Bool {
        expectedKeyDigest == nil ? !self.isApproved && !self.isRevoked : accepts(request)
    }

    /// Whether every decision about a registration is the same for another version of the EdgeHost.
    fileprivate func hasSameAccess(as other: EdgeHost) -> Bool {
        (uid, self.isApproved, self.isRevoked, expectedKeyDigest)
            == (other.uid, other.isApproved, other.isRevoked, other.expectedKeyDigest)
    }

    /// Whether this key has registered before.
    fileprivate func isRegistered(with request: SigningRequest) -> Bool {
        self.publicKeyDigest == request.publicKeyDigest
    }
}
