import ControlLoop
public import CorbelAPI
import Revisions

/// The result of one run of a rehearsal.
public struct RehearsedRun: Sendable, Hashable {
    public enum Ending: Sendable, Hashable {
        /// The update has completed.
        case completes
        /// The rollout halted in a safe state and needs a user's attention.
        case halts(message: String, unblockedBy: String)
        /// The rollout waits for something that does not happen by itself.
        case waits(message: String, unblockedBy: String)
        /// An invariant was violated, which is a bug in Corbel.
        case violatesAnInvariant(String)
    }

    /// A host's progress through the update.
    public struct Host: Sendable, Hashable {
        public var name: String
        /// The phases of its task in order, with start times measured from the approval.
        public var phases: [Phase]
        /// How long its services are down in total; `nil` if they do not come back.
        public var down: Duration?
        /// When its task finishes; `nil` if it does not.
        public var end: Duration? { phases.last.flatMap { $0.phase.isFinal ? $0.start : nil } }
        /// How long the host is in each phase in total, except for final ones.
        var lengths: [HostTaskStatus.Phase: Duration] {
            zip(phases, phases.dropFirst()).reduce(into: [:]) { lengths, step in
                if !step.0.phase.isFinal { lengths[step.0.phase, default: .zero] += step.1.start - step.0.start }
            }
        }
    }

    public struct Phase: Sendable, Hashable {
        public var phase: HostTaskStatus.Phase
        public var start: Duration
    }

    /// What happened to the pods of a workload.
    public struct Workload: Sendable, Hashable {
        public var key: ObjectKey
        /// The number of pods that it should have at the end.
        public var pods: Int
        /// The lowest number of ready pods.
        public var least: Int
        /// The number of pods that its disruption budgets require; 0 if it has none.
        public var needed: Int
        /// How long in total fewer pods were ready than it should have.
        public var short: Duration
        /// Whether no pod is ready at the end.
        public var isDown: Bool
        /// Whether the update has removed the workload.
        public var isRemoved = false
    }

    public var ending: Ending
    /// From the approval to the end, or to the point at which it waits.
    public var length: Duration
    public var hosts: [Host]
    /// The total time for which the API is unavailable at the control-plane endpoint.
    public var apiDowntime: Duration
    /// Sorted by name.
    public var workloads: [Workload]
    /// The workloads (`namespace/name`) that have no ready pod in the end.
    public var workloadsDown: [String] { workloads.filter(\.isDown).map { "\($0.key.namespace)/\($0.key.name)" } }
    /// Whether the cluster's API is available at the end.
    public var isAPIAvailable: Bool

    init(of world: SimulatedWorld, from start: Timestamp, to end: Timestamp) {
        length = end - start
        isAPIAvailable = world.isUp(site: 0)
        ending = Self.ending(of: world)
        apiDowntime = (world.timeline?.apiOutages ?? []).reduce(.zero) { total, outage in
            total + max(.zero, min(outage.until ?? end, end) - max(outage.since, start))
        }
        let entries = world.timeline?.entries.filter { $0.at >= start } ?? []
        hosts = world.machines.indices.map { host in
            let own = entries.filter { $0.host == host }
            let phases = own.compactMap { entry -> Phase? in
                guard case .phase(let phase) = entry.event else { return nil }
                return Phase(phase: phase, start: entry.at - start)
            }
            return Host(name: world.machines[host].name, phases: phases, down: Self.downtime(in: own))
        }
        workloads = (world.timeline?.counts ?? [:]).map { key, counts in
            var workload = Self.workload(key, counts, from: start, to: end)
            workload.isRemoved = world.sites[0].apiServer.snapshot[key] == nil
            return workload
        }
        workloads.sort { $0.key < $1.key }
    }

    private static func downtime(in entries: [Timeline.Entry]) -> Duration? {
        var total = Duration.zero
        var since: Timestamp?
        for entry in entries {
            switch entry.event {
            case .down: since = since ?? entry.at
            case .up:
                total += since.map { entry.at - $0 } ?? .zero
                since = nil
            case .phase: break
            }
        }
        return since == nil ? total : nil
    }

    private static func workload(
        _ key: ObjectKey, _ counts: [Timeline.Count], from start: Timestamp, to end: Timestamp
    ) -> Workload {
        // A workload that the change adds counts only from the time when all its pods are ready.
        let first = counts.lastIndex { $0.at <= start } ?? counts.firstIndex { $0.ready >= $0.wanted } ?? 0
        let relevant = counts[first...].filter { $0.at < end }
        var short = Duration.zero
        for (index, count) in relevant.enumerated() where count.ready < count.wanted {
            let next = index + 1 < relevant.count ? relevant[index + 1].at : end
            short += next - max(count.at, start)
        }
        return Workload(
            key: key, pods: counts.last?.wanted ?? 0, least: relevant.map(\.ready).min() ?? counts.last?.ready ?? 0,
            needed: relevant.last?.needed ?? 0, short: short,
            isDown: counts.last.map { $0.wanted > 0 && $0.ready == 0 } ?? false)
    }

    private static func ending(of world: SimulatedWorld) -> Ending {
        if let violation = world.violations.first {
            return .violatesAnInvariant("\(violation.invariant): \(violation.text)")
        }
        guard let update = world.updateAtSite else {
            return .waits(message: "no update was created", unblockedBy: "the plan of the change is reviewed")
        }
        let wait = update.waits.first
        let message = wait?.message ?? update.condition(.halted)?.message ?? ""
        // The namespace of the rehearsed cluster means nothing to a user.
        let unblockedBy = (wait?.unblockedBy ?? "").replacing(" -n \(SimulatedWorld.namespace)", with: "")
        switch update.phase {
        case .completed: return .completes
        case .halted: return .halts(message: message, unblockedBy: unblockedBy)
        default: return .waits(message: message, unblockedBy: unblockedBy)
        }
    }
}
