import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import HubSync
import Testing

/// Which reconcilers a change wakes. A real reconciler in a real `ControllerStateMachine` receives only that change.
@Suite struct WakeTests {
    @Test("An update that waits for another one starts when that one has finished")
    func nextUpdateStarts() throws {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .progressing }
        let first = try #require(world.site.snapshot.list(ClusterUpdate.self).first)
        var second = first
        second.name = "later"
        second.json["status"] = nil
        world.site.put(second)
        var controller = SettledController(
            ClusterUpdateReconciler(term: LeadershipTerm(transitions: 1)), world.site, world.now)
        #expect(controller.get(ClusterUpdate.self, second.name)?.phase == .pendingApproval, "one update at a time")
        controller.change(ClusterUpdate.self, first.name) { $0.phase = .completed }
        #expect(controller.affected == [second.key])
    }

    @Test("A worker that waits for an update can leave when the update has been aborted")
    func workerLeavesAfterAbort() throws {
        var world = TestWorld.running(workers: ["w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.phase == .progressing }
        world.removeWorkerPools()
        world.run(rounds: 2)
        let update = try #require(world.update)
        world.site.change(ClusterUpdate.self, update.name) { $0.json["spec", "aborted"] = true }
        var controller = SettledController(MachineSetReconciler(), world.site, world.now)
        #expect(controller.get(Machine.self, "edge-w")?.isDeleting == false)
        controller.change(ClusterUpdate.self, update.name) { $0.phase = .aborted }
        #expect(controller.affected == [MachineSet.key(namespace: "site", name: "edge-workers")])
    }

    @Test("A cluster adopts the name of an equivalent revision once no update is under way")
    func adoptsEquivalentRevision() throws {
        var world = halted()
        let (first, _) = try updates(of: world.site)
        let cluster = try #require(world.site.get(Cluster.self, "edge"))
        let running = try #require(
            world.site.get(ClusterRevision.self, cluster.annotation(Annotation.revision) ?? "none"))
        var twin = running
        twin.name = "edge-9-1"
        world.site.put(twin)
        world.site.change(EdgeCluster.self, "edge") { $0.json["status", "latestRevision"] = .string(twin.name) }
        var controller = SettledController(TopologyReconciler(), world.site, world.now)
        #expect(
            controller.get(Cluster.self, "edge")?.annotation(Annotation.revision) == running.name,
            "an update is under way")
        controller.change(ClusterUpdate.self, first.name) { $0.phase = .aborted }
        #expect(controller.affected == [cluster.key])
    }

    @Test("A plan on top of a halted update follows the state of its hosts")
    func planFollowsHosts() throws {
        let world = halted()
        let (first, _) = try updates(of: world.hub)
        var controller = SettledController(
            EdgeClusterReconciler(resolver: TestResolver()) { _ throws(YAMLSyntaxError) in .null }, world.hub,
            world.now)
        controller.change(ClusterUpdate.self, first.name) { update in
            let hosts = update.json["status", "hosts"]?.arrayValue ?? []
            update.json["status", "hosts"] = .array(
                hosts.map { host in
                    var arrived = host
                    arrived["phase"] = "Done"
                    return arrived
                })
        }
        #expect(controller.affected == [world.edgeCluster.key])
    }

    @Test("A pivot is sealed again when a user's Secret or a display-only status field changes")
    func resealsPivot() {
        var world = TestWorld(controlPlane: ["a"]) { $0.json["spec", "variablesFrom"] = [["name": "codes"]] }
        world.hub.put(Secret(namespace: "site", name: "codes"))
        for _ in 0..<30 where PivotStatus(of: world.edgeCluster) == nil { world.step(pivots: false) }
        let sealed = SettledController(PivotReconciler(), world.hub, world.now)
        var (one, other) = (sealed, sealed)
        one.change(Secret.self, "codes") { $0.json["data"] = ["door": "MTIzNA=="] }
        #expect(one.affected == [world.edgeCluster.key])
        other.change(EdgeControlPlane.self, ObjectName.controlPlane("edge")) {
            $0.json["status", "datastore", "leader"] = "nobody"
        }
        #expect(other.affected == [world.edgeCluster.key])
    }

    /// Three clusters of one project. Machines of the first two may have the same names.
    private static let project: Snapshot = {
        func cluster(_ name: String, _ host: String, _ profile: String, _ secret: String) -> Unstructured {
            var cluster = EdgeCluster(namespace: "site", name: name)
            cluster.spec = [
                "profiles": [["name": .string(profile), "version": "1.0.0"]],
                "pools": [["name": "masters", "role": "control-plane", "hosts": [.string(host)]]],
                "variablesFrom": [["name": .string(secret)]],
            ]
            return Unstructured(cluster)
        }
        var infra = ClusterProfile(namespace: "site", name: "infra-1.0.0")
        infra.spec = [
            "profileName": "infra",
            "layers": [["name": "os", "type": "os", "pack": ["name": "edge-os", "version": "1.0.0"]]],
        ]
        return Snapshot([
            cluster("shop", "a", "infra", "one"), cluster("shop-1", "b", "infra", "two"),
            cluster("till", "c", "other", "one"), Unstructured(infra),
        ])
    }()

    private static let changes: [(any Resource, [String])] = {
        var (free, claimed) = (EdgeHost(namespace: "site", name: "c"), EdgeHost(namespace: "site", name: "1-a"))
        free.isApproved = true
        claimed.consumerCluster = "shop"
        var (pack, unused) = (Pack(namespace: "site", name: "edge-os"), Pack(namespace: "site", name: "spare"))
        pack.spec = ["name": "edge-os"]
        unused.spec = ["name": "spare"]
        return [
            (free, ["till"]), (claimed, ["shop", "shop-1"]), (EdgeHost(namespace: "site", name: "d"), []),
            (pack, ["shop", "shop-1"]), (unused, []), (ClusterProfile(namespace: "site", name: "other"), ["till"]),
            (Secret(namespace: "site", name: "one"), ["shop", "till"]),
            (Secret(namespace: "site", name: "shop-1-user-data"), ["shop-1"]),
            (Secret(namespace: "site", name: "three"), []),
        ]
    }()

    @Test("A host, profile, pack or Secret wakes only the clusters that use it")
    func wakesAffectedClusters() {
        let reconciler = EdgeClusterReconciler(resolver: TestResolver()) { _ throws(YAMLSyntaxError) in .null }
        for (resource, expected) in Self.changes {
            let object = Unstructured(resource)
            let woken = reconciler.watches.filter { $0.kind == object.groupKind }
                .flatMap { $0.affects(object, Self.project) }
            #expect(woken.map(\.name) == expected, "\(object.key)")
        }
    }

    /// Returns a cluster with an update that halted at its second host, and a later one that awaits approval.
    private func halted() -> TestWorld {
        var world = TestWorld.running()
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.update?.json["status", "updatedHosts"] == 1 }
        world.agents.faults = ["c": .reverts(.host)]
        world.run { $0.update?.phase == .halted }
        world.setVariable("web", "two")
        world.run(rounds: 5)
        return world
    }

    private func updates(of server: TestAPIServer) throws -> (halted: ClusterUpdate, next: ClusterUpdate) {
        let updates = server.snapshot.list(ClusterUpdate.self)
        try #require(updates.map(\.phase) == [.halted, .pendingApproval])
        return (updates[0], updates[1])
    }
}

/// A reconciler that has settled on all objects of an API server, and then receives single changes.
private struct SettledController {
    private var server: TestAPIServer
    private var machine: ControllerStateMachine
    private var now: Timestamp
    /// The objects for which the last change made the reconciler write.
    private(set) var affected: [ObjectKey] = []

    init(_ reconciler: any Reconciler, _ start: TestAPIServer, _ now: Timestamp) {
        server = start
        self.now = now
        machine = ControllerStateMachine(reconcilers: [reconciler])
        settle(reconciler)
        // The first lists tell which kinds the layers have. Nothing is decided until the last one arrives.
        list(machine.kinds.dropLast())
        list(machine.kinds[...])
        if !affected.isEmpty { Issue.record("\(reconciler.name) does not settle: \(affected)") }
    }

    func get<Kind: TypedResource>(_ kind: Kind.Type, _ name: String) -> Kind? { server.get(kind, name) }

    private mutating func list(_ kinds: ArraySlice<GroupKind>) {
        receive(kinds.map { .listed($0, server.snapshot.list($0), resourceVersion: String(server.version)) })
    }

    /// Applies the reconciler's writes until there are none.
    private mutating func settle(_ reconciler: any Reconciler) {
        for _ in 0..<20 {
            let outcomes = server.snapshot.list(reconciler.primary).map {
                reconciler.reconcile($0.key, in: server.snapshot, now: now)
            }
            let mutations = outcomes.flatMap(\.mutations)
            if mutations.isEmpty { return }
            for mutation in mutations { do { try server.perform(mutation, now: now) } catch { break } }
        }
        Issue.record("\(reconciler.name) does not settle")
    }

    mutating func change<Kind: TypedResource>(_ kind: Kind.Type, _ name: String, _ body: (inout Kind) -> Void) {
        server.change(kind, name, body)
        guard let changed = server.get(kind, name) else { return }
        receive([.watched(Kind.groupKind, .stored(Unstructured(changed)))])
    }

    private mutating func receive(_ events: [ControllerStateMachine.Event]) {
        affected = machine.handle(events, now: now, wallClock: now, random: 0).compactMap { action in
            if case .perform(let work) = action { work.key.key } else { nil }
        }
    }
}
