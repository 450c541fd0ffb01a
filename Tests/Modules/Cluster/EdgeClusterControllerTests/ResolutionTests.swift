import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import HubSync
import Revisions
import Testing

@Suite("Resolution in the background, and the Secrets of layers") struct ResolutionTests {
    /// A resolver that may be busy, and gives the last layer a password.
    private struct Resolver: RevisionResolver {
        var isPending = false
        var isReading = false
        var password = "first"

        func resolve(_ input: ResolutionInput) -> Resolution {
            guard !isPending, case .resolved(var resolved) = TestResolver().resolve(input) else { return .pending([]) }
            var revision = ClusterRevision(json: ["spec": resolved.spec])
            var layers = revision.layers
            layers[layers.count - 1].secretKeys = ["generated-1"]
            revision.layers = layers
            resolved.spec = revision.spec
            resolved.layerSecrets = ["web": ["generated-1": password]]
            return .resolved(resolved)
        }

        func embedded(_ revision: ClusterRevision) -> ClusterRevision? { isReading ? nil : revision }
    }

    /// Runs the reconciler until it has no more writes, and returns the kinds that it has written.
    @discardableResult
    private func reconcile(_ world: inout TestWorld, _ resolver: Resolver) throws -> [GroupKind] {
        let reconciler = EdgeClusterReconciler(resolver: resolver) { _ throws(YAMLSyntaxError) in .null }
        var kinds: [GroupKind] = []
        for _ in 1...4 {
            let outcome = reconciler.reconcile(world.edgeCluster.key, in: world.hub.snapshot, now: world.now)
            for mutation in outcome.mutations { try world.hub.perform(mutation, now: world.now) }
            kinds += outcome.mutations.compactMap { $0.target?.kind }
        }
        return kinds
    }

    @Test("A pending resolution leaves an unchanged cluster alone, and a changed spec unobserved")
    func pending() throws {
        var world = TestWorld.running()
        #expect(try reconcile(&world, Resolver(isPending: true)).isEmpty)
        world.setVariable("web", "two")
        try reconcile(&world, Resolver(isPending: true))
        let cluster = world.edgeCluster
        #expect(cluster.observedGeneration < cluster.generation)
        #expect(cluster.hubWaits.contains { $0.reason == .resolving })
        #expect(cluster.isTrue(.profilesResolved))
    }

    @Test("A revision is announced only together with its update")
    func reading() throws {
        var world = TestWorld.running()
        let before = world.edgeCluster.latestRevision
        #expect(try !reconcile(&world, Resolver(isReading: true)).contains(ClusterUpdate.groupKind))
        #expect(world.edgeCluster.latestRevision == before)
        #expect(try reconcile(&world, Resolver()).contains(ClusterUpdate.groupKind))
        #expect(world.edgeCluster.latestRevision != before)
    }

    @Test("A password is stored and copied before its revision, and neither the hub nor the link replaces it")
    func layerSecret() throws {
        var world = TestWorld.running()
        let name = ObjectName.layerSecret("web", of: world.edgeCluster.name)
        let first = ["generated-1": Base64.encode(Array("first".utf8))]
        let order = [Secret.groupKind, ClusterRevision.groupKind]
        #expect(try reconcile(&world, Resolver()).starts(with: order))
        try reconcile(&world, Resolver(password: "second"))
        #expect(world.hub.get(Secret.self, name)?.encodedData == first)
        let down = LinkExchange(between: world.hub.snapshot, and: world.site.snapshot).down
        let copied = down.compactMap { $0.target?.kind }
        #expect(copied.starts(with: order))
        for mutation in down { try world.site.perform(mutation, now: world.now) }

        // A restored hub has generated another password.
        world.hub.change(Secret.self, name) { $0.encodedData = ["generated-1": "b3RoZXI=", "value-2": "bmV3"] }
        for mutation in LinkExchange(between: world.hub.snapshot, and: world.site.snapshot).down {
            try world.site.perform(mutation, now: world.now)
        }
        #expect(world.site.get(Secret.self, name)?.encodedData == first.merging(["value-2": "bmV3"]) { $1 })
    }
}
