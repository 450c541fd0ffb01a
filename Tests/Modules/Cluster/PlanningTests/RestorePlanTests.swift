import CorbelAPI
import Operations
import Planning
import Reports
import Testing

/// A cluster of `a`, `b` and `c`, of which `a` is unreachable. `new` is free.
@Suite struct RestorePlanTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private func plan(
        _ options: RestoreOptions, restores: [ClusterRestore] = [], machines: [String] = []
    ) throws -> RestorePlan {
        var cluster = EdgeCluster(namespace: "default", name: "site")
        cluster.pools = [HostPool(name: "cp", role: .controlPlane, hosts: ["a", "b", "c"])]
        cluster.json["metadata", "creationTimestamp"] = .string((Self.now + Duration.seconds(-4 * 3600)).rfc3339)
        cluster.latestRevision = "site-2-1-bbbb"
        cluster.instances = machines.map { InstanceRecord(json: ["host": .string($0)]) }
        let hosts = ["a", "b", "c", "new"].map { name in
            var host = EdgeHost(namespace: "default", name: name)
            host.isApproved = true
            host.consumerCluster = name == "new" ? nil : "site"
            host.set(Condition(.reachable, name == "a" ? .isFalse : .isTrue, reason: "Heartbeat"), now: Self.now)
            return host
        }
        let snapshots = [snapshot("stored", hours: 5), snapshot("on-c", hours: 3, on: "c"), snapshot("on-a", on: "a")]
        return try RestorePlan(
            options, for: cluster, hosts: hosts, snapshots: snapshots, restores: restores, now: Self.now)
    }

    private func snapshot(_ name: String, hours: Int = 1, on host: String? = nil) -> EtcdSnapshot {
        var snapshot = EtcdSnapshot(namespace: "default", name: name)
        snapshot.clusterName = "site"
        snapshot.phase = host == nil ? .stored : .taken
        snapshot.takenBy = host
        snapshot.completedAt = Self.now + .seconds(-3600 * hours)
        snapshot.clusterRevision = "site-1-1-aaaa"
        return snapshot
    }

    @Test(
        "The plan takes the newest snapshot that a remaining host can get",
        arguments: [
            (RestoreOptions(lostHosts: ["a"]), "on-c on c"),
            (RestoreOptions(lostHosts: ["a", "c"]), "stored on b"),
            (RestoreOptions(snapshot: "stored", replacements: ["a": "new"]), "stored on new"),
        ])
    func choosesSnapshot(options: RestoreOptions, expected: String) throws {
        let plan = try plan(options)
        #expect("\(plan.snapshot.name) on \(plan.firstHost)" == expected)
    }

    @Test(
        "A plan that cannot work is refused",
        arguments: [
            (RestoreOptions(), "are unreachable: a"),
            (RestoreOptions(lostHosts: ["a", "x"]), "x is not a host of site"),
            (RestoreOptions(lostHosts: ["a", "b", "c"]), "no host of the control plane is left"),
            (RestoreOptions(replacements: ["a": "b"]), "b cannot replace a host: it is InUse"),
            (RestoreOptions(snapshot: "on-a", lostHosts: ["a"]), "is only on a"),
            (RestoreOptions(snapshot: "other", lostHosts: ["a"]), "has no snapshot other"),
        ])
    func refuses(options: RestoreOptions, message: String) {
        let error = #expect(throws: UserFacingError.self) { try plan(options) }
        #expect(error?.message.contains(message) == true, "\(String(describing: error))")
    }

    @Test("The plan names the age of the data, the hosts, and the update that remains")
    func describes() throws {
        let text = try plan(RestoreOptions(lostHosts: ["a"])).text
        for part in ["The data is 3h old", "are reset: b, c.", "on their disks: a.", "needs approval", "address of c"] {
            #expect(text.contains(part), "\(text)")
        }
    }

    @Test("The plan names the virtual machines that are kept")
    func namesKeptMachines() throws {
        let text = try plan(RestoreOptions(lostHosts: ["a"]), machines: ["a", "b", "c"]).text
        #expect(text.contains("keep their disks, if they still exist: a, b, c."))
    }

    @Test("The plan warns of an earlier cluster's snapshot", arguments: [("stored", true), ("on-c", false)])
    func warnsOfEarlierCluster(name: String, isEarlier: Bool) throws {
        let text = try plan(RestoreOptions(snapshot: name, lostHosts: ["a"])).text
        #expect(text.contains("an earlier cluster") == isEarlier)
    }

    @Test("Planning again continues an unfinished restore, unless its host is lost")
    func continues() throws {
        var restore = ClusterRestore(namespace: "default", name: "first")
        restore.clusterName = "site"
        restore.snapshotName = "stored"
        restore.hostName = "c"
        restore.lostHosts = ["a"]
        let same = try plan(RestoreOptions(lostHosts: ["b"]), restores: [restore])
        #expect(same.continued == restore && same.lostHosts == ["a", "b"])
        let other = try plan(RestoreOptions(lostHosts: ["c"]), restores: [restore])
        #expect(other.continued == nil && other.firstHost == "b" && other.snapshot.name == "stored")
    }
}
