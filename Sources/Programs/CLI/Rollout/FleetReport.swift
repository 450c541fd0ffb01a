import CorbelAPI
import Reports

/// A rollout to many clusters, for display and as JSON.
struct FleetReport: Sendable {
    /// The maximum number of clusters that a message lists.
    private static let limit = 3

    let rollout: FleetRollout
    var showsNamespaces = false

    /// The planned waves, the reserve and the skipped clusters.
    var preview: [String] {
        let waves = rollout.waves.flatMap { forecasts("wave \($0.number)", $0.members) }
        let leftOut = rollout.entries.flatMap { entry -> [String] in
            guard case .leftOut(let reason) = entry.status else { return [] }
            let update = entry.member.update
            return [
                "skipped \(name(entry.member)): \(reason)",
                "    corbel approve \(update.name) -n \(update.namespace)",
            ]
        }
        return waves + forecasts("reserve, if others are skipped", rollout.reserve) + leftOut
    }

    private func forecasts(_ title: String, _ members: [FleetMember]) -> [String] {
        guard !members.isEmpty else { return [] }
        return ["\(title): \(Self.count(members.count))"]
            + members.map { "  \(name($0)): \(ForecastText(update: $0.update).sentence ?? "")" }
    }

    /// One line of progress: how many clusters are updated, and which ones the next wave waits for.
    var summary: String {
        let updated = rollout.entries.count { [.updated, .soaking].contains($0.status) }
        let clusters = Set(rollout.entries.map(\.member.cluster.key)).count
        return "\(updated) of \(Self.count(clusters)) updated; waiting for \(list(rollout.awaited))"
    }

    /// `{outcome, clusters: [{namespace, name, update, state, message?}]}`.
    var json: JSONValue {
        let clusters = rollout.entries.map { entry -> JSONValue in
            let (member, status) = (entry.member, entry.status)
            var json: JSONValue = [
                "namespace": .string(member.cluster.namespace), "name": .string(member.cluster.name),
                "update": .string(member.update.name), "state": .string(status.name),
            ]
            json["message"] = status.message.map { .string($0) }
            return json
        }
        return ["outcome": .string(outcome), "clusters": .array(clusters)]
    }

    var text: String {
        guard !rollout.entries.isEmpty else { return "no update of these clusters awaits approval\n" }
        let rows = rollout.entries.map { entry in
            [name(entry.member), entry.member.update.name, entry.status.name, entry.status.message ?? ""]
        }
        return TextTable(["Cluster", "Update", "State", "Message"], rows).text
    }

    /// Why the rollout has not reached every cluster; `nil` if it has, or if it only waits.
    var failure: UserFacingError? {
        if let cluster = rollout.failures.first?.member.cluster {
            let target = "\(cluster.name) -n \(cluster.namespace)"
            return UserFacingError(
                "the rollout has stopped because of \(list(rollout.failures))",
                hint: "run `corbel explain \(target)` to investigate, or `corbel rollout revert \(target)` to go back. "
                    + "Approved updates continue unless you abort them. If the change is faulty, fix it in all "
                    + "clusters before you repeat this command")
        }
        guard case .finished = rollout.step, !rollout.missed.isEmpty else { return nil }
        // The hub rehearses one update after the other, which takes a while after a change to many clusters.
        let isEarly = rollout.missed.contains { $0.member.update.awaitsApproval && $0.member.update.forecast == nil }
        return UserFacingError(
            "the rollout has not reached \(list(rollout.missed))",
            hint: isEarly
                ? "the hub is still rehearsing updates: repeat the command in a moment"
                : "approve updates that were skipped with `corbel approve NAME`; an unreachable site completes an "
                    + "approved update by itself")
    }

    /// Returns the error for a wave that has timed out.
    func timeoutError(after timeout: Duration) -> UserFacingError {
        UserFacingError(
            "timed out after \(DurationArgument(timeout)), waiting for \(list(rollout.awaited))",
            hint: "approved updates continue; repeat the command to continue with the next wave")
    }

    private var outcome: String {
        switch rollout.step {
        case .approve, .wait: "Waiting"
        case .stop: "Stopped"
        case .finished: "Finished"
        }
    }

    private func name(_ member: FleetMember) -> String {
        (showsNamespaces ? "\(member.cluster.namespace)/" : "") + member.cluster.name
    }

    private func list(_ entries: [FleetRollout.Entry]) -> String {
        let names = entries.prefix(Self.limit).map { entry in
            let status = [entry.status.name, entry.status.message].compactMap(\.self).joined(separator: ": ")
            return "\(name(entry.member)) (\(status))"
        }
        let remaining = entries.count - Self.limit
        return names.joined(separator: ", ") + (remaining > 0 ? " and \(remaining) more" : "")
    }

    private static func count(_ clusters: Int) -> String { clusters == 1 ? "1 cluster" : "\(clusters) clusters" }
}
