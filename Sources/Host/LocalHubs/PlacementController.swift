import CloudConfig
import Components
import CorbelAPI
public import Effects
import HostStorage
import HubConnection
import HubSync
import Logging
import PKI
import WebUI

/// Links this host to a local hub, finds a hub that responds, and takes the role that it assigns. A role is saved
/// before the host acts on it.
public final class PlacementController: Sendable {
    struct State: Sendable {
        /// `nil` until the host is linked.
        var placement: HubPlacement?
        /// The placement whose services this agent has started.
        var converged: HubPlacement?
        /// The address of the hub that has responded last; `nil` if none does.
        var current: String?
        var wait: String?
        /// `nil` until the agent has checked.
        var trial: HubCheckpoint.Trial?
    }

    let state = Observed(State())
    /// Sent once the host has a certificate.
    public let registered = Signal()

    private let hub: LocalHub
    private let logger: Logger
    private let lock = AsyncSemaphore(width: 1)

    private var host: AgentConfiguration { hub.layout.host }
    private var files: any FileStore { hub.effects.files }
    private var identity: HostIdentityStore { HostIdentityStore(directory: host.dataDirectory, files: files) }

    init(_ hub: LocalHub, logger: Logger) {
        self.hub = hub
        self.logger = logger
    }

    /// The hubs for the host's own connections. A host whose certificate has expired finds none, but has to renew it.
    var backends: [SocketEndpoint] {
        let state = self.state.value
        let all = state.placement?.candidates(own: host.address, current: nil) ?? []
        return (state.current.map { [$0] } ?? all).map {
            SocketEndpoint(host: route(to: $0), port: HubPlacement.hubPort)
        }
    }

    private func route(to address: String) -> String {
        state.value.trial == .closed && address == host.address ? "127.0.0.1" : address
    }

    /// Runs `body` with the saved placement, while nothing else changes that.
    private func exclusively(_ body: (HubPlacement?) async throws -> Void) async throws {
        await lock.enter()
        defer { lock.leave() }
        if !registered.isSent, try await identity.registration() != nil { registered.send() }
        if state.value.placement == nil, try await files.exists(hub.layout.placement) {
            let bytes = try await files.read(hub.layout.placement, limit: 64 << 10)
            guard let saved = HubPlacement(json: (try? JSONValue(parsing: bytes)) ?? [:]) else {
                throw StatusError(.invalid, "\(hub.layout.placement) is damaged: remove it, and link this host again")
            }
            state.change { $0.placement = saved }
        }
        try await body(state.value.placement)
    }

    private func save(_ placement: HubPlacement) async throws {
        guard placement != state.value.placement else { return }
        try await hub.layout.save(placement, to: files)
        state.change { $0.placement = placement }
        logger.notice(
            "the hub's placement has changed",
            metadata: ["role": "\(placement.role.rawValue)", "hubs": "\(placement.hubs.joined(separator: ","))"])
    }

    // MARK: Following

    /// Takes the next step, and records what prevents it.
    func advance() async throws {
        do {
            try await exclusively { saved in
                guard let saved else { return }
                try await followTrial(saved)
                try await converge(to: saved)
                let next = try await successor(of: saved)
                try await save(next)
                try await converge(to: next)
            }
        } catch {
            state.change { $0.wait = "\(error)" }
            throw error
        }
    }

    /// A trial starts only with a boot, and so with the agent.
    private func followTrial(_ placement: HubPlacement) async throws {
        guard state.value.trial != .over else { return }
        let trial = try await HubCheckpoint(hub: hub).reconcile(placement)
        state.change { state in
            if state.trial != trial { state.converged = nil }
            state.trial = trial
        }
    }

    private func converge(to placement: HubPlacement) async throws {
        guard placement != state.value.converged else { return }
        state.change { $0.converged = nil }
        try await hub.converge(to: placement, isClosed: state.value.trial == .closed)
        state.change { $0.converged = placement }
    }

    private func successor(of placement: HubPlacement) async throws -> HubPlacement {
        if placement.role == .migrating || placement.role == .recovering { return try await foundStore(placement) }
        if placement.role == .first, !registered.isSent {
            guard try await files.exists(hub.layout.hub + "/admin.kubeconfig") else {
                state.change { $0.wait = "the hub is starting; `journalctl -u corbel-hub` shows its log" }
                return placement
            }
            try await register(with: hub.makeLinkCode().code, ca: hub.ca())
        }
        let response = try await requestPlacement(placement)
        if placement.role != .learner, let certificate = response.storeCA, let key = response.storeCAKey {
            try await hub.installStoreCA(
                CertificateAuthority(certificate: PEM(text: certificate), privateKey: PEM(text: key)))
        }
        if placement.role != .learner, let key = response.recoveryKey {
            try await files.makeDirectory(hub.layout.hub + "/pki", mode: 0o700)
            try await files.writeDurably(hub.layout.recoveryKey, Array(key.utf8), mode: 0o600)
        }
        return placement.following(response)
    }

    /// Completes a store whose only member is this host. Its hub is stopped, so nothing writes or joins meanwhile.
    private func foundStore(_ placement: HubPlacement) async throws -> HubPlacement {
        state.change { state in
            state.current = nil
            state.wait = "the hub's etcd is starting; `journalctl -u corbel-hub-store` shows its log"
        }
        guard try await hub.isStoreHealthy() else { return placement }
        if placement.role == .migrating { try await hub.corbel(hub.layout.migration) }
        var next = placement
        next.role = .voter
        return next
    }

    private func requestPlacement(_ placement: HubPlacement) async throws -> HubPlacement {
        let http = try await hostClient()
        var failures: [String] = []
        for address in placement.candidates(own: host.address, current: state.value.current) {
            let body: JSONValue = ["hasData": .bool(try await hub.hasStoreData())]
            let url = LocalHubLayout.url(ofHubAt: route(to: address)) + HubPlacement.path
            do {
                let request = HTTPRequest("POST", url, body: body.encoded, timeout: .seconds(15))
                let json = try await http.send(request, limit: 1 << 20).document(from: url)
                let response = HubPlacement(json: json) ?? placement
                state.change { state in
                    state.current = address
                    state.wait = state.trial == .closed ? Self.closedWait : response.wait
                }
                return response
            } catch let error as StatusError {
                failures.append(error.message)
            }
        }
        state.change { $0.current = nil }
        throw StatusError(.serviceUnavailable, "no hub is available: \(failures.joined(separator: "; "))")
    }

    private func hostClient() async throws -> any HTTPClient {
        var client = ClientIdentity(
            caBundle: try await files.read(host.caFile, limit: 64 << 10),
            certificate: try await identity.registration()?.certificate.bytes ?? [],
            privateKey: try await identity.key(logger: logger).pem.bytes)
        client.retriesConnections = false
        return try hub.effects.httpClient(client)
    }

    // MARK: A user's decisions

    /// - Parameter fill: Puts data into the hub's directory, which is empty otherwise.
    func startHub(fill: () async throws -> Void = {}) async throws {
        try await exclusively { saved in
            guard saved == nil, !registered.isSent else { throw Self.alreadyLinked }
            // A restore may have been interrupted.
            try await files.remove(hub.layout.hub)
            try await fill()
            try await save(HubPlacement(role: .first))
        }
    }

    func link(_ code: LinkCode) async throws {
        let ca = try await fetchCA(of: code)
        try await exclusively { saved in
            if registered.isSent {
                let known = PEM(bytes: try await files.read(host.caFile, limit: 64 << 10))
                guard code.fingerprint.matches(try CertificateInfo(pem: known).fingerprint) else {
                    throw Self.alreadyLinked
                }
            } else {
                guard saved == nil else { throw Self.alreadyLinked }
                try await register(with: code, ca: Array(ca.utf8))
            }
            var next = saved ?? HubPlacement(role: .client)
            next.hubs = [code.address]
            try await save(next)
        }
    }

    func recover() async throws {
        try await exclusively { saved in
            guard var next = saved, next.role == .voter, try await hub.hasStoreData() else {
                throw StatusError(.conflict, "this host has no copy of the hub's etcd: use another control-plane host")
            }
            guard try await !hub.isStoreHealthy(), (try? await requestPlacement(next)) == nil else {
                throw StatusError(.conflict, "the hub has a quorum and needs no recovery: replace the lost hosts")
            }
            next.role = .recovering
            next.hubs = [host.address]
            try await save(next)
        }
    }

    private static let closedWait =
        "a new OS image is on trial; the hub serves users and other hosts when that has ended"
    static let alreadyLinked = StatusError(
        .conflict, "this host belongs to a hub already: install it again to use it with another")

    /// The request has no secret, and the code vouches for the response.
    private func fetchCA(of code: LinkCode) async throws -> String {
        let url = LocalHubLayout.url(ofHubAt: code.address)
        let check = ConnectivityCheck(url: url, site: SiteProperties(), effects: hub.effects)
        do {
            return try await check.ca(matching: code.fingerprint, setsClock: !registered.isSent)
        } catch is FormError {
            throw StatusError(.invalid, "code: the server at \(code.address) has not issued it; copy it again")
        }
    }

    private func register(with code: LinkCode, ca: [UInt8]) async throws {
        var direct = host
        direct.hubURL = LocalHubLayout.url(ofHubAt: code.address)
        let site = SiteStore(directory: host.dataDirectory, files: files, logger: logger)
        // Until the host has registered, nothing else reads this file.
        try await files.writeDurably(host.caFile, ca, mode: 0o600)
        do {
            try await HubLink(direct, effects: hub.effects, logger: logger)
                .registerOnce(token: code.token.text, labels: site.userData()?.registration.labels ?? [:])
        } catch let error as StatusError where error.reason == .unauthorized {
            throw StatusError(.invalid, "code: is used, expired or mistyped; get a new one under Linked hosts")
        }
        registered.send()
    }
}
