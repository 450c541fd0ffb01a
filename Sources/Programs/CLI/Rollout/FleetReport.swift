import CorbelAPI
import Reports

/// A rollout to many clusters, for display and as JSON.
struct FleetReport: Sendable {
    /// The number of clusters that a sentence names.
    private static let limit = 3

    let rollout: FleetRollout
    var showsNamespaces = false

    /// What will be approved, in which waves, and what will not.
    var preview: [String] {
        let waves = rollout.waves.flatMap { forecasts("wave \($0.number)", $0.members) }
        let leftOut = rollout.entries.flatMap { entry -> [String] in
            guard case .leftOut(let reason) = entry.standing else { return [] }
            let update = entry.member.update
            return [
                "left out: \(name(entry.member)): \(reason)",
                "    corbel approve \(update.name) -n \(update.namespace)",
            ]
        }
        return waves + forecasts("only in place of others", rollout.reserve) + leftOut
    }

    private func forecasts(_ title: String, _ members: [FleetMember]) -> [String] {
        guard !members.isEmpty else { return [] }
        return ["\(title): \(Self.count(members.count))"]
            + members.map { "  \(name($0)): \(ForecastText(update: $0.update).sentence ?? "")" }
    }

    /// One line of progress: how many clusters are updated, and which ones the next wave waits for.
    var summary: String {
        let updated = rollout.entries.count { [.updated, .soaking].contains($0.standing) }
        let clusters = Set(rollout.entries.map(\.member.cluster.key)).count
        return "\(updated) of \(Self.count(clusters)) updated; waiting for \(list(rollout.awaited))"
    }

    /// `{outcome, clusters: [{namespace, name, update, state, message?}]}`.
    var json: JSONValue {
        let clusters = rollout.entries.map { entry -> JSONValue in
            let (member, standing) = (entry.member, entry.standing)
            var json: JSONValue = [
                "namespace": .string(member.cluster.namespace), "name": .string(member.cluster.name),
                "update": .string(member.update.name), "state": .string(standing.word),
            ]
            json["message"] = standing.message.map { .string($0) }
            return json
        }
        return ["outcome": .string(outcome), "clusters": .array(clusters)]
    }

    var text: String {
        guard !rollout.entries.isEmpty else { return "no update of these clusters awaits approval\n" }
        let rows = rollout.entries.map { entry in
            [name(entry.member), entry.member.update.name, entry.standing.word, entry.standing.message ?? ""]
        }
        return TextTable(["Cluster", "Update", "State", "Message"], rows).text
    }

    /// Why the rollout has not reached every cluster; `nil` if it has, or if it only waits.
    var failure: CommandFailure? {
        if let cluster = rollout.failures.first?.member.cluster {
            let target = "\(cluster.name) -n \(cluster.namespace)"
            return CommandFailure(
                "the rollout has stopped because of \(list(rollout.failures))",
                hint: "approvals that were given stay; `corbel rollout abort NAME` stops an update. Run "
                    + "`corbel explain \(target)` to see how to continue, or `corbel rollout revert \(target)` to go "
                    + "back. Repeating the command updates further clusters: if the change is at fault, correct it in "
                    + "all of them first")
        }
        guard case .finished = rollout.step, !rollout.missed.isEmpty else { return nil }
        // The hub rehearses one update after the other, which takes a while after a change to many clusters.
        let isEarly = rollout.missed.contains { $0.member.update.awaitsApproval && $0.member.update.forecast == nil }
        return CommandFailure(
            "the rollout has not reached \(list(rollout.missed))",
            hint: isEarly
                ? "the hub is still rehearsing updates: repeat the command in a moment"
                : "approve updates that were left out with `corbel approve NAME`; an unreachable site completes an "
                    + "approved update by itself")
    }

    /// The failure if the clusters take too long.
    func delay(_ timeout: Duration) -> CommandFailure {
        CommandFailure(
            "timed out after \(DurationArgument(timeout)), waiting for \(list(rollout.awaited))",
            hint: "approved updates continue; repeat the command to go on with the next wave")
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
            let why = [entry.standing.word, entry.standing.message].compactMap(\.self).joined(separator: ": ")
            return "\(name(entry.member)) (\(why))"
        }
        let rest = entries.count - Self.limit
        return names.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }

    private static func count(_ clusters: Int) -> String { clusters == 1 ? "1 cluster" : "\(clusters) clusters" }
}
