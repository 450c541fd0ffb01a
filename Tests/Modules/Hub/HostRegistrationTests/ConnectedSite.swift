import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HubSync
import Logging
import ResourceClient
import TestSupport

@testable import HostRegistration

/// The cluster `site`, whose host `cp1` has a session, and the cluster `other`.
struct ConnectedSite: Sendable {
    static let key = EdgeCluster.key(namespace: "default", name: "site")

    let hub: InMemoryHub
    let sessions: HostSessions
    let session: HostSessions.Subscription
    let messenger: SiteMessenger
    /// The control-plane hosts of `site`.
    let host: UserInfo
    let secondHost: UserInfo
    let worker: UserInfo
    /// The control-plane host of `other`.
    let foreignHost: UserInfo

    /// - Parameter peer: Responds for all other hubs.
    init(peer: ScriptedHTTPClient = ScriptedHTTPClient { _ in HTTPResponse(status: 204) }) async throws {
        let hub = try await InMemoryHub()
        self.hub = hub
        host = try await hub.approvedHost("cp1", cluster: "site")
        secondHost = try await hub.approvedHost("cp2", cluster: "site")
        worker = try await hub.approvedHost("w1", cluster: "site")
        foreignHost = try await hub.approvedHost("cp3", cluster: "other")
        sessions = HostSessions(time: hub.clock)
        for (name, members) in [("site", ["cp1", "cp2"]), ("other", ["cp3"])] {
            var cluster = EdgeCluster(namespace: "default", name: name)
            cluster.spec = [
                "profiles": [["name": "p", "version": "1.0.0"]],
                "pools": [["name": "cp", "role": "control-plane", "hosts": JSONValue(members)]],
            ]
            sessions.report(Unstructured(try await hub.client.create(cluster, by: "test")), isDeleted: false)
        }
        session = sessions.open(EdgeHost.key(namespace: "default", name: "cp1"), as: host)
        sessions.update(try await hub.host("cp1"))
        let peers = HubPeers(
            client: hub.client, time: hub.clock, random: SystemRandom(), logger: Logger(label: "test"),
            clients: { _, _ in peer })
        messenger = SiteMessenger(sessions: sessions, peers: peers, time: hub.clock)
    }

    /// Returns the ID of the next connection or dry run that `cp1` is offered.
    func nextOffer() async throws -> String {
        for await message in session.messages {
            switch message {
            case .connect(_, let id), .serve(_, let id), .dryRun(let id): return id
            default: continue
            }
        }
        throw CancellationError()
    }
}
