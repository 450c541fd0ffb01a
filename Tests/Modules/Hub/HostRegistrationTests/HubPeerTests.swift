import APIServer
import CorbelAPI
import Effects
import HubSync
import ResourceClient
import TestSupport
import Testing

@testable import HostRegistration

@Suite("The other hubs of a store", .timeLimit(.minutes(1)))
struct HubPeerTests {
    private struct Accepting: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse { .document(.init(body: [])) }
    }

    private func lease(_ name: String, in namespace: String = "kube-system") -> Lease {
        var lease = Lease(namespace: namespace, name: "corbel-hub-\(name)")
        lease.holder = "\(name):7443"
        return lease
    }

    @Test("A hub announces itself, ignores Leases in projects, and deletes those that are not renewed")
    func followsLeases() async throws {
        let site = try await ConnectedSite()
        let (peers, client) = (site.messenger.peers, site.hub.client)
        for object in [lease("planted", in: "default"), lease("two")] {
            _ = try await client.create(object, by: "test")
        }
        try await runTogether([
            { try await peers.run(advertising: SocketEndpoint(host: "one", port: 7443)) },
            {
                try await until { peers.issuer(of: "two.1") != nil }
                #expect(peers.addresses == [SocketEndpoint(host: "two", port: 7443)])
                try await until {
                    await site.hub.clock.advance(by: .seconds(10), withSleepers: 1)
                    return peers.addresses.isEmpty
                }
            },
        ])
        let holders = try await client.list(Lease.self, namespace: "kube-system").map(\.holder)
        #expect(holders == ["one:7443"])
    }

    @Test("A hub that never responds does not delay a claim")
    func ignoresUnresponsivePeer() async throws {
        let peer = ScriptedHTTPClient { _ in
            await Signal().wait()
            throw CancellationError()
        }
        let (site, claim) = (try await ConnectedSite(peer: peer), Signal())
        site.messenger.peers.record(Unstructured(lease("two")), isDeleted: false)
        async let offer = site.messenger.offer(
            .dryRun(id: "a"), to: ConnectedSite.key, until: claim, timeout: .seconds(5))
        #expect(try await site.nextOffer() == "a")
        try await until { peer.calls.count == 1 }
        claim.send()
        let outcome = try await offer
        #expect(outcome == .claimed)
    }

    @Test("Only hubs forward requests, and only those of hosts")
    func authorizesPeers() async throws {
        let site = try await ConnectedSite()
        let handler = HubPeerHandler(Accepting(), sessions: site.sessions)
        let (hub, admin) = (HubPeerHandler.user, UserInfo(name: "admin", groups: [UserInfo.mastersGroup]))
        let cases: [(UserInfo, UserInfo, Int)] = [
            (hub, site.host, 200), (hub, admin, 403), (admin, site.host, 403), (site.worker, site.host, 403),
            (UserInfo(name: hub.name, groups: []), site.host, 403),
        ]
        for (caller, user, status) in cases {
            let query = [(name: "user", value: user.name)] + user.groups.map { (name: "group", value: $0) }
            let request = APIRequest(method: "POST", path: HubPeerHandler.requestsPath, query: query, user: caller)
            guard case .document(let document) = await handler.handle(request) else { throw CancellationError() }
            #expect(document.status == status, "\(caller.name) for \(user.name)")
        }
    }
}
