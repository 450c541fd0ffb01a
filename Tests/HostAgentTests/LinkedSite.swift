import APIServer
import CorbelAPI
import EffectsLinux
import HostRegistration
import ResourceClient
import ResourceStore

/// A centre and a site in this process, which both have the cluster `edge`. Its control-plane host `edge-1` links them.
struct LinkedSite {
    /// The centre, as its administrator `ada` sees it.
    let centre: any ResourceClient
    /// The centre, as the host sees it.
    let centreOfHost: any ResourceClient
    let site: any ResourceClient

    init(centreKinds: ResourceRegistry = .centre) async throws {
        let (clock, random) = (SystemClock(), SystemRandom())
        let (centreStore, siteStore) = (MemoryStore(), MemoryStore())
        func centre(as user: UserInfo, _ authorizer: any Authorizer) -> any ResourceClient {
            APIServer(
                .init(registry: centreKinds, authorizer: authorizer, version: "1"), store: centreStore, clock: clock,
                random: random
            ).client(as: user)
        }
        let ada = centre(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]), MastersAuthorizer())
        site = APIServer(
            .init(registry: .site, authorizer: MastersAuthorizer(), version: "1"), store: siteStore, clock: clock,
            random: random
        ).client(as: UserInfo(name: "admin", groups: [UserInfo.mastersGroup]))
        for client in [ada, site] {
            _ = try await client.create(Namespace(name: "default"), by: "test")
            _ = try await client.create(Self.cluster("edge"), by: "test")
        }
        var host = EdgeHost(namespace: "default", name: "edge-1")
        host.isApproved = true
        host.consumerCluster = "edge"
        let uid = try await ada.create(host, by: "test").uid
        let user = HostIdentity(namespace: "default", name: "edge-1").user(uid: uid)
        self.centre = ada
        centreOfHost = centre(as: user, HostAuthorizer { try await ada.find($0) })
    }

    static func cluster(_ name: String) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "default", name: name)
        cluster.spec = [
            "profiles": [["name": "p", "version": "1.0.0"]],
            "pools": [["name": "control-plane", "role": "control-plane", "hosts": [.string("\(name)-1")]]],
        ]
        return cluster
    }
}
