import ControlLoop
import CorbelAPI
import Testing

@testable import Simulator

/// The models of Kubernetes' own components.
@Suite("Simulated Kubernetes")
struct SimulatedSiteTests {
    @Test("An object is deleted with its last owner, not its first")
    func lastOwner() throws {
        let now = SimulatedWorld.start
        var plane = SimulatedPlane("test")
        var dependent = ConfigMap(namespace: "n", name: "dependent")
        for name in ["a", "b"] {
            plane.put(ConfigMap(namespace: "n", name: name), now: now)
            let owner = try #require(plane.get(ConfigMap.self, namespace: "n", name: name))
            dependent.ownerReferences.append(OwnerReference(to: owner, isController: false))
        }
        plane.put(dependent, now: now)
        plane.end(ConfigMap.key(namespace: "n", name: "a"), now: now)
        #expect(plane.snapshot[dependent.key] != nil)
        plane.end(ConfigMap.key(namespace: "n", name: "b"), now: now)
        #expect(plane.snapshot[dependent.key] == nil)
    }

    @Test("No write takes back a deletion, or adds a finalizer to what is being deleted")
    func finalDeletion() throws {
        let now = SimulatedWorld.start
        var plane = SimulatedPlane("test")
        var map = ConfigMap(namespace: "n", name: "held")
        map.finalizers = ["one"]
        plane.put(map, now: now)
        plane.end(map.key, now: now)
        var held = try #require(plane.snapshot[map.key])
        #expect(held.isDeleting)
        held.json["metadata", "deletionTimestamp"] = nil
        held.json["data"] = ["written": "yes"]
        let written = try plane.perform(.update(held), now: now)
        #expect(written?.isDeleting == true)
        held.resourceVersion = ""
        held.finalizers = ["one", "two"]
        #expect(throws: StatusError.self) { try plane.perform(.update(held), now: now) }
        held.finalizers = []
        let left = try plane.perform(.update(held), now: now)
        #expect(left == nil && plane.snapshot[map.key] == nil)
    }

    @Test("A deleted pod stays while the API server rejects its kubelet's certificate")
    func expiredKubelet() throws {
        var world = SimulatedWorld(seed: 1, configuration: .one)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        world.perform(.run("till", pods: 1), on: nil)
        world.run(for: .seconds(60))
        func pods(_ world: SimulatedWorld) -> [Pod] {
            world.sites[0].plane.snapshot.list(Pod.self, namespace: SimulatedWorld.ownNamespace)
        }
        let pod = try #require(pods(world).first)
        let host = try #require(pod.nodeName.flatMap(world.index))
        let end = world.machines[host].disk.kubeletCertificateExpiry
        world.machines[host].disk.kubeletCertificateExpiry = world.now
        world.sites[0].plane.end(pod.key, now: world.now)
        world.runWorkloads(at: 0)
        #expect(pods(world).contains { $0.uid == pod.uid })
        world.machines[host].disk.kubeletCertificateExpiry = end
        world.runWorkloads(at: 0)
        #expect(!pods(world).contains { $0.uid == pod.uid })
    }
}
