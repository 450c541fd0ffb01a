import CorbelAPI
public import Effects
import HubSync

/// Offers work to one host, or to all control-plane hosts of a cluster, whichever hubs they are connected to.
public struct SiteMessenger: Sendable {
    /// The result of an offer.
    enum Outcome: Sendable {
        case claimed
        case unclaimed
        /// No such host has a session.
        case offline
    }

    /// How long an unresponsive hub delays the outcome `offline`. It delays no other.
    private static let peerTimeout = Duration.seconds(2)

    let peers: HubPeers
    let time: any TimeSource
    private let sessions: HostSessions

    public init(sessions: HostSessions, peers: HubPeers, time: any TimeSource) {
        self.sessions = sessions
        self.peers = peers
        self.time = time
    }

    /// Pushes a message, and waits until a host's request has sent `claim`.
    ///
    /// - Parameter target: An EdgeHost, or an EdgeCluster.
    func offer(
        _ message: HubMessage, to target: ObjectKey, until claim: Signal, timeout: Duration
    ) async throws -> Outcome {
        let waiting: @Sendable () async throws -> Outcome = {
            await claim.wait()
            return .unclaimed
        }
        let pushing: @Sendable () async throws -> Outcome = {
            guard await push(message, to: target) else { return .offline }
            try await time.sleep(for: timeout)
            return .unclaimed
        }
        let failure = try await firstResult(of: [waiting, pushing])
        try Task.checkCancellation()
        return claim.isSent ? .claimed : failure
    }

    /// Returns whether any host gets the message. A session at this hub is not enough: it may be that of a spare.
    private func push(_ message: HubMessage, to target: ObjectKey) async -> Bool {
        sessions.send(message, to: target)
        let body: JSONValue = [
            "namespace": .string(target.namespace), "name": .string(target.name), "message": message.json,
        ]
        return await withTaskGroup(of: Bool.self) { group in
            for address in peers.addresses { group.addTask { (try? await post(body, to: address)) == 200 } }
            var isDelivered = sessions.hasRecipient(for: target)
            for await hasSession in group where hasSession { isDelivered = true }
            return isDelivered
        }
    }

    /// Returns the status code.
    private func post(_ body: JSONValue, to address: SocketEndpoint) async throws -> Int {
        try await peers.call(address) { http, url in
            let request = HTTPRequest(
                "POST", url + HubPeerHandler.messagesPath, body: body.encoded, timeout: Self.peerTimeout)
            return try await http.send(request, limit: 64 << 10).status
        }
    }
}
