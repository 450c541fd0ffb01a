import APIServer
import CorbelAPI
import EffectsLinux
import HostRegistration
import KubeClient
import ResourceClient
import ResourceStore
import TestKubernetes

/// A hub in this process and a real kube-apiserver as its site, which both have the cluster `edge`. Its
/// control-plane host `edge-1` links them.
struct LinkedSite {
    let namespace: String
    /// The hub, as its administrator `ada` sees it.
    let hub: any ResourceClient
    /// The hub, as the host sees it.
    let hubOfHost: any ResourceClient
    let site: any ResourceClient

    init(hubKinds: ResourceRegistry = .hub) async throws {
        let (clock, random) = (SystemClock(), SystemRandom())
        let hubStore = MemoryStore()
        func hub(as user: UserInfo, _ authorizer: any Authorizer) -> any ResourceClient {
            APIServer(
                .init(registry: hubKinds, authorizer: authorizer, version: "1"), store: hubStore, clock: clock,
                random: random
            ).client(as: user)
        }
        let ada = hub(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]), MastersAuthorizer())
        let controlPlane = try await TestControlPlane.site
        site = try controlPlane.client()
        namespace = try await controlPlane.createNamespace()
        _ = try await ada.create(Namespace(name: namespace), by: "test")
        for client in [ada, site] { _ = try await client.create(Self.cluster("edge", in: namespace), by: "test") }
        var host = EdgeHost(namespace: namespace, name: "edge-1")
        host.isApproved = true
        host.consumerCluster = "edge"
        let uid = try await ada.create(host, by: "test").uid
        let user = HostIdentity(namespace: namespace, name: "edge-1").user(uid: uid)
        self.hub = ada
        hubOfHost = hub(
            as: user, HostAuthorizer(objects: ObjectCache(store: hubStore, registry: hubKinds)) { _ in false })
    }

    static func cluster(_ name: String, in namespace: String) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: namespace, name: name)
        cluster.spec = [
            "profiles": [["name": "p", "version": "1.0.0"]],
            "pools": [["name": "control-plane", "role": "control-plane", "hosts": [.string("\(name)-1")]]],
        ]
        return cluster
    }
}
