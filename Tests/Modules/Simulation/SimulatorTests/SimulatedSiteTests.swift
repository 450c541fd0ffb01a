import ControlLoop
import CorbelAPI
import Testing

@testable import Simulator

/// The models of Kubernetes' own components.
@Suite("Simulated Kubernetes")
struct SimulatedSiteTests {
    @Test("An object is deleted with its last owner, not its first")
    func collectsWithLastOwner() throws {
        let now = SimulatedWorld.start
        var server = SimulatedAPIServer("test")
        var dependent = ConfigMap(namespace: "n", name: "dependent")
        for name in ["a", "b"] {
            server.put(ConfigMap(namespace: "n", name: name), now: now)
            let owner = try #require(server.get(ConfigMap.self, namespace: "n", name: name))
            dependent.ownerReferences.append(OwnerReference(to: owner, isController: false))
        }
        server.put(dependent, now: now)
        server.delete(ConfigMap.key(namespace: "n", name: "a"), now: now)
        #expect(server.snapshot[dependent.key] != nil)
        server.delete(ConfigMap.key(namespace: "n", name: "b"), now: now)
        #expect(server.snapshot[dependent.key] == nil)
    }

    @Test("No write undoes a deletion or adds a finalizer during one")
    func deletionIsFinal() throws {
        let now = SimulatedWorld.start
        var server = SimulatedAPIServer("test")
        var map = ConfigMap(namespace: "n", name: "held")
        map.finalizers = ["one"]
        server.put(map, now: now)
        server.delete(map.key, now: now)
        var held = try #require(server.snapshot[map.key])
        #expect(held.isDeleting)
        held.json["metadata", "deletionTimestamp"] = nil
        held.json["data"] = ["written": "yes"]
        let written = try server.perform(.update(held), now: now)
        #expect(written?.isDeleting == true)
        held.resourceVersion = ""
        held.finalizers = ["one", "two"]
        #expect(throws: StatusError.self) { try server.perform(.update(held), now: now) }
        held.finalizers = []
        let left = try server.perform(.update(held), now: now)
        #expect(left == nil && server.snapshot[map.key] == nil)
    }

    @Test("A deleted pod stays while the API server rejects its kubelet's certificate")
    func expiredKubeletKeepsPod() throws {
        var world = SimulatedWorld(seed: 1, configuration: .one)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        world.perform(.run("till", pods: 1), on: nil)
        world.run(for: .seconds(60))
        func pods(_ world: SimulatedWorld) -> [Pod] {
            world.sites[0].apiServer.snapshot.list(Pod.self, namespace: SimulatedWorld.ownNamespace)
        }
        let pod = try #require(pods(world).first)
        let host = try #require(pod.nodeName.flatMap(world.index))
        let end = world.machines[host].disk.kubeletCertificateExpiry
        world.machines[host].disk.kubeletCertificateExpiry = world.now
        world.sites[0].apiServer.delete(pod.key, now: world.now)
        world.runWorkloads(at: 0)
        #expect(pods(world).contains { $0.uid == pod.uid })
        world.machines[host].disk.kubeletCertificateExpiry = end
        world.runWorkloads(at: 0)
        #expect(!pods(world).contains { $0.uid == pod.uid })
    }
}
