import ClusterControllers
import CorbelAPI
import Testing

@Suite("Which etcd snapshots a host takes and deletes")
struct SnapshotPlanTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private func snapshot(
        _ name: String, _ trigger: EtcdSnapshot.Trigger, _ phase: EtcdSnapshot.Phase, age: Int = 0
    ) -> EtcdSnapshot {
        var snapshot = EtcdSnapshot(namespace: "default", name: name)
        snapshot.clusterName = "shop"
        snapshot.trigger = trigger
        snapshot.phase = phase
        if phase != .pending { snapshot.completedAt = Self.now - .seconds(age) }
        return snapshot
    }

    private func plan(
        _ snapshots: [EtcdSnapshot], backup: JSONValue = [:], requests: JSONValue = [:], after seconds: Int = 0,
        uid: String = "first"
    ) -> SnapshotPlan {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.uid = uid
        cluster.backup = BackupPolicy(json: backup)
        cluster.snapshotRequests = SnapshotRequests(json: requests)
        var machine = HostMachine(namespace: "default", name: "shop-a")
        machine.hostName = "a"
        machine.datastore = DatastoreStatus(json: ["id": "1", "healthy": true])
        return SnapshotPlan(
            cluster: cluster, snapshots: snapshots, machine: machine, archives: [], now: Self.now + .seconds(seconds))
    }

    @Test("The schedule has one snapshot in each period, and none while one is pending")
    func schedules() throws {
        var first = try #require(plan([]).creations.first)
        #expect(first.trigger == .schedule && first.nameProblem == nil)
        #expect(plan([first], after: 86_400).creations.isEmpty)
        #expect(plan([], uid: "second").creations.first?.name != first.name, "the hub may still have that name")
        first.phase = .stored
        #expect(plan([first]).creations.isEmpty)
        #expect(plan([first], after: 86_400).creations.count == 1)
        #expect(plan([], backup: ["intervalMinutes": 0]).creations.isEmpty)
    }

    @Test("The hub's requests are followed")
    func followsHub() {
        let requests: JSONValue = ["requested": ["shop.new", "shop.known"], "deleted": ["shop.old"]]
        let present = [snapshot("shop.known", .request, .stored), snapshot("shop.old", .request, .pending)]
        let plan = plan(present, backup: ["intervalMinutes": 0], requests: requests)
        #expect(plan.creations.map(\.name) == ["shop.new"])
        #expect(plan.deletions == ["shop.old"] && plan.next == nil)
    }

    @Test(
        "A host takes over a snapshot only if it is its own, has failed, or was abandoned",
        arguments: [
            ("a", false, 0, true), ("b", false, 1799, false), ("b", false, 1800, true), ("a", true, 59, false),
            ("b", true, 60, true),
        ])
    func claims(host: String, hasFailed: Bool, seconds: Int, isClaimed: Bool) {
        var claimed = snapshot("shop.x", .request, .pending)
        claimed.takenBy = host
        claimed.startedAt = Self.now
        claimed.failure = hasFailed ? "the disk is full" : nil
        #expect((plan([claimed], after: seconds).next != nil) == isClaimed)
    }

    @Test("The snapshot of an update is left to its task until etcd is saved")
    func waitsForTask() {
        var before = snapshot("shop.before", .update, .pending)
        before.hostName = "a"
        #expect(plan([before]).next == nil)
        before.completedAt = Self.now
        #expect(plan([before]).next == before)
        before.hostName = "b"
        #expect(plan([before]).next == nil)
    }

    @Test("Snapshots that cannot be copied do not pile up")
    func boundsAttempts() {
        let all = (0...12).map { snapshot("s\($0)", .schedule, $0 == 12 ? .stored : .taken, age: $0) }
        #expect(plan(all).deletions == ["s10", "s11"])
    }

    @Test("Only stored snapshots displace others, and never those that users have requested")
    func retains() {
        let phases: [EtcdSnapshot.Phase] = [.taken, .taken, .stored, .taken, .stored, .stored]
        let scheduled = phases.enumerated().map { snapshot("s\($0.offset)", .schedule, $0.element, age: $0.offset) }
        let updates = (0..<4).map { snapshot("u\($0)", .update, .stored, age: $0) }
        let all = scheduled + updates + [snapshot("r", .request, .stored, age: 99)]
        #expect(plan(all, backup: ["keep": 2]).deletions == ["s3", "s5", "u3"])
    }

    @Test("The hub keeps the last snapshots before a restore, and all of a deleted cluster")
    func keepsLastCopies() {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.backup.keep = 1
        cluster.json["metadata", "creationTimestamp"] = .string((Self.now - .seconds(5)).rfc3339)
        let history: [(String, EtcdSnapshot.Phase)] = [
            ("c", .lost), ("c", .stored), ("c", .stored), ("b", .taken), ("b", .stored), ("b", .stored),
            ("a", .stored), ("a", .stored),
        ]
        let all = history.enumerated().map { age, entry in
            var taken = snapshot("s\(age)", .schedule, entry.1, age: age)
            taken.siteID = entry.0
            taken.json["metadata", "creationTimestamp"] = .string(taken.time.rfc3339)
            return taken
        }
        #expect(SnapshotRetention.expired(all, of: cluster).map(\.name) == ["s2", "s5"])
    }

    @Test("Archives that lack their revision never displace the last complete one")
    func keepsCompleteArchive() {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.backup.keep = 1
        var all = (0..<4).map { snapshot("s\($0)", .schedule, .stored, age: $0) }
        for index in 0..<2 { all[index].omission = "a layer" }
        #expect(SnapshotRetention.expired(all, of: cluster).map(\.name) == ["s1", "s3"])
    }
}
