import ClusterControllers
import CorbelAPI

/// Three hosts that take, copy and delete scheduled snapshots, with `SnapshotPlan` and `SnapshotRetention`.
struct SnapshotModel: ServiceModel {
    static let interval = Duration.seconds(120)
    static let phases = (faults: Duration.seconds(8 * 3600), calm: Duration.seconds(4 * 3600))
    private static let keep = 3, period = Duration.seconds(900)

    private struct Host {
        var machine: HostMachine
        var archives: [String] = []
        var downUntil: Timestamp
    }

    private var cluster = EdgeCluster(namespace: "default", name: "shop")
    private var hosts: [Host]
    private var snapshots: [EtcdSnapshot] = []
    private var destinationDownUntil: Timestamp
    /// Until then, each host fails between its claim and its archive.
    private var crashesUntil: Timestamp

    private var restorable: [EtcdSnapshot] { snapshots.newestFirst(of: cluster.name).filter(\.isRestorable) }

    init(_ run: inout ServiceRun) {
        let now = run.now
        cluster.uid = "\(run.rng.next())"
        cluster.backup = BackupPolicy(json: ["intervalMinutes": 15, "keep": JSONValue(Self.keep)])
        (destinationDownUntil, crashesUntil) = (now, now)
        hosts = ["a", "b", "c"].map { name in
            var machine = HostMachine(namespace: "default", name: name)
            machine.hostName = name
            machine.datastore = DatastoreStatus(json: ["id": .string(name), "healthy": true])
            return Host(machine: machine, downUntil: now)
        }
    }

    mutating func injectFault(_ run: inout ServiceRun) {
        guard run.rng.bool(probability: 0.04), let index = run.rng.pick(Array(hosts.indices)) else { return }
        let (kind, end) = (run.rng.fraction(), run.end(after: .seconds(120) ... .seconds(2 * 3600)))
        switch kind {
        case ..<0.3: hosts[index].downUntil = end
        case ..<0.5: hosts[index].archives = []
        case ..<0.85: destinationDownUntil = max(destinationDownUntil, end)
        default: crashesUntil = run.now + .seconds(600)
        }
    }

    mutating func step(_ run: inout ServiceRun) {
        for index in hosts.indices where hosts[index].downUntil <= run.now { act(on: index, &run) }
        run.require(snapshots.count <= Self.keep + 13, "snapshots do not pile up", "there are \(snapshots.count)")
    }

    private mutating func act(on index: Int, _ run: inout ServiceRun) {
        let (host, names) = (hosts[index].machine.hostName, snapshots.map(\.name))
        hosts[index].archives.removeAll { !names.contains($0) }
        let plan = SnapshotPlan(
            cluster: cluster, snapshots: snapshots, machine: hosts[index].machine, archives: hosts[index].archives,
            now: run.now)
        for var new in plan.creations {
            new.json["metadata", "creationTimestamp"] = run.now.encodedField
            snapshots.append(new)
        }
        let needed = restorable.prefix(Self.keep).map(\.name).filter(plan.deletions.contains)
        run.require(needed.isEmpty, "the newest stored snapshots are kept", "\(host) deletes \(needed)")
        snapshots.removeAll { plan.deletions.contains($0.name) }
        for own in snapshots.indices {
            if snapshots[own].name == plan.next?.name {
                run.log("\(host) claims \(snapshots[own].name)")
                (snapshots[own].takenBy, snapshots[own].startedAt) = (host, run.now)
                guard crashesUntil <= run.now else {
                    hosts[index].downUntil = run.now + .seconds(3600)
                    return
                }
                (snapshots[own].phase, snapshots[own].completedAt) = (.taken, run.now)
                hosts[index].archives.append(snapshots[own].name)
            } else if hosts[index].archives.contains(snapshots[own].name), destinationDownUntil <= run.now {
                snapshots[own].phase = .stored
            }
        }
    }

    func disorder(_ run: ServiceRun) -> String? {
        let isFresh = restorable.first.map { run.now - $0.time < Self.period * 2 } ?? false
        return isFresh && (Self.keep...Self.keep + 1).contains(snapshots.count)
            ? nil : "the snapshots are \(snapshots.map { "\($0.name) \($0.phase)" })"
    }
}
