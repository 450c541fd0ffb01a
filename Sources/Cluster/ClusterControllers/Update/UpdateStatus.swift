import ControlLoop
import CorbelAPI
import Revisions

/// The status of a ClusterUpdate.
struct UpdateStatus {
    private static let draining = "Draining"

    private var update: ClusterUpdate

    init(_ update: ClusterUpdate) { self.update = update }

    mutating func begin(now: Timestamp) {
        update.phase = .progressing
        if update.json["status", "startedAt"] == nil { update.json["status", "startedAt"] = .string(now.rfc3339) }
        if update.json["status", "attempt"] == nil { update.json["status", "attempt"] = 1 }
        set("Approved", .isTrue, "Approved", "", now)
        set("Halted", .isFalse, "NotHalted", "", now)
        set("Completed", .isFalse, "NotCompleted", "", now)
    }

    mutating func pause(now: Timestamp) {
        guard update.json["status", "startedAt"] != nil else { return }
        update.phase = .paused
    }

    /// Pauses until a maintenance window opens.
    mutating func awaitWindow(_ message: String, now: Timestamp) {
        pause(now: now)
        set("Approved", .isTrue, ClusterUpdate.outsideWindow, message, now)
    }

    mutating func halt(reason: String, message: String, now: Timestamp) {
        begin(now: now)
        update.phase = .halted
        set("Halted", .isTrue, reason, message, now)
    }

    mutating func retry(attempt: Int, now: Timestamp) {
        update.json["status", "attempt"] = JSONValue(attempt)
        begin(now: now)
    }

    mutating func abort(now: Timestamp) {
        update.phase = .aborted
        set("Halted", .isFalse, "Aborted", "", now)
        set("Completed", .isFalse, "Aborted", "", now)
    }

    mutating func supersede(because reason: String, now: Timestamp) {
        update.phase = .superseded
        set("Approved", .isFalse, "Superseded", reason, now)
        set("Completed", .isFalse, "Superseded", "", now)
    }

    mutating func complete(now: Timestamp) {
        update.phase = .completed
        update.json["status", "completedAt"] = .string(now.rfc3339)
        set("Completed", .isTrue, "Completed", "", now)
    }

    /// Records each host's progress. A host whose phase stays the same keeps the time at which it began. Each host
    /// also keeps when it was first disrupted and when it finished, for comparison with its forecast, and when the
    /// phases of its task began, from which later forecasts take their durations.
    mutating func note(_ hosts: [HostRollout], watchedSince: Timestamp?, now: Timestamp) {
        let before = update.json["status", "hosts"]?.arrayValue ?? []
        let entries = hosts.map { host -> JSONValue in
            let phase = Self.phase(of: host)
            let previous = before.first { $0["name"]?.stringValue == host.host }
            let since = previous?["phase"]?.stringValue == phase ? previous?["since"] : nil
            var entry: JSONValue = [
                "name": .string(host.host), "phase": .string(phase), "since": since ?? .string(now.rfc3339),
            ]
            let drained = interruptedDrains(of: host, previous, watchedSince, now: now)
            entry["drainedSeconds"] = drained.map { JSONValue($0) }
            entry["beganAt"] = previous?["beganAt"] ?? (host.isDisrupted ? .string(now.rfc3339) : nil)
            if host.taskStatus?.phase == .done || host.stage == .done {
                entry["endedAt"] = previous?["endedAt"] ?? (host.hasTask ? .string(now.rfc3339) : nil)
            }
            let hasFailed = host.stage == .failed || previous.map(Self.hasFailed) == true
            entry["failed"] = hasFailed && host.stage != .done ? true : nil
            if let task = host.taskStatus {
                entry["task"] = .string(task.phase.rawValue)
                entry["phases"] = Self.phases(previous?["phases"]?.arrayValue ?? [], task, now: now)
                entry["message"] = task.message.isEmpty ? nil : .string(task.message)
                entry["cause"] = task.cause.map { .string($0.rawValue) }
            }
            return entry
        }
        update.json["status", "hosts"] = .array(entries)
        let touched = hosts.filter(\.impact.touchesHosts)
        update.json["status", "totalHosts"] = JSONValue(touched.count)
        update.json["status", "updatedHosts"] = JSONValue(touched.filter { $0.stage == .done }.count)
    }

    /// Whether the host of an entry has failed in this update, and has not finished since.
    static func hasFailed(in entry: JSONValue) -> Bool { entry["failed"]?.boolValue == true }

    /// Returns an update that ended before its last host, without the progress of hosts that have left the cluster
    /// since. If they join again, they start with what the cluster runs, and the next plan has to show what they lack.
    static func forgettingLeavers(_ update: ClusterUpdate, members: [String], now: Timestamp) -> ClusterUpdate {
        guard update.phase != .completed else { return update }
        var status = update
        let entries = update.json["status", "hosts"]?.arrayValue?.map { entry -> JSONValue in
            let isDone = entry["phase"]?.stringValue == HostRollout.Stage.done.rawValue
            guard isDone, !members.contains(entry["name"]?.stringValue ?? "") else { return entry }
            var forgotten = entry
            forgotten["phase"] = .string(HostRollout.Stage.pending.rawValue)
            forgotten["since"] = .string(now.rfc3339)
            return forgotten
        }
        status.json["status", "hosts"] = entries.map { .array($0) }
        return status
    }

    /// Returns how many seconds the host has been drained before it had to serve again, such as while another host was
    /// lost. They count towards the time limit of the next drain: if the other host keeps coming and going, the update
    /// would otherwise never halt. The limit begins anew after a pause of the update, and after a drain that has ended.
    private func interruptedDrains(
        of host: HostRollout, _ previous: JSONValue?, _ watchedSince: Timestamp?, now: Timestamp
    ) -> Int? {
        guard let previous, update.phase == .progressing, host.canBeLeftAlone, !host.isDrained else { return nil }
        if Self.phase(of: host) == Self.draining { return previous["drainedSeconds"]?.intValue }
        let seconds = Self.drainedSeconds(in: previous, watchedSince: watchedSince, now: now)
        return seconds > 0 ? seconds : nil
    }

    /// Returns how many seconds the drains of a host have taken together, according to its entry. The present one may
    /// have begun by another clock, and counts only from `watchedSince`.
    static func drainedSeconds(in entry: JSONValue, watchedSince: Timestamp?, now: Timestamp) -> Int {
        let start = drainStart(in: entry)?.orNoticed(at: watchedSince, now: now)
        let present = start.map { max(0, Int((now - $0).components.seconds)) } ?? 0
        return (entry["drainedSeconds"]?.intValue ?? 0) + present
    }

    /// Returns when the drain of a host began, according to its entry; `nil` if it is not being drained.
    static func drainStart(in entry: JSONValue) -> Timestamp? {
        guard entry["phase"]?.stringValue == draining else { return nil }
        return entry["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// Returns the phases with the task's current one, timed by the host's own clock. A new attempt starts the list
    /// again, which keeps it bounded.
    private static func phases(_ before: [JSONValue], _ task: HostTaskStatus, now: Timestamp) -> JSONValue {
        let present = task.phase.rawValue
        let last = before.last?["phase"]?.stringValue
        if last == present { return .array(before) }
        let beginsAnew =
            task.phase == .accepted || last.flatMap(HostTaskStatus.Phase.init)?.isFinal == true
            || before.count >= HostTaskStatus.Phase.allCases.count
        let entry: JSONValue = ["phase": .string(present), "since": .string((task.since ?? now).rfc3339)]
        return .array((beginsAnew ? [] : before) + [entry])
    }

    private static func phase(of host: HostRollout) -> String {
        if host.stage == .prepared, host.isCordoned { return host.isDrained ? "Drained" : draining }
        if host.stage == .failed, host.taskStatus?.phase == .reverted { return "Reverted" }
        return host.stage.rawValue
    }

    func written(waits: [Wait], author: String, now: Timestamp) -> ClusterUpdate {
        var written = update
        written.phase = update.phase
        written.observedGeneration = update.generation
        written.setWaits(written.isFinal ? [] : waits, by: author, now: now)
        return written
    }

    private mutating func set(
        _ type: String, _ status: Condition.Status, _ reason: String, _ message: String, _ now: Timestamp
    ) {
        update.set(Condition(type, status, reason: reason, message: message), now: now)
    }
}
