import CorbelAPI
import Effects
import KubeClient
import Reports

/// The result of waiting for a cluster.
struct ClusterResult: Sendable, Hashable {
    var namespace: String
    var name: String
    /// `nil` if the time was up first.
    var outcome: ClusterOutcome?

    /// `{namespace, name, outcome, message?, update?}`.
    var json: JSONValue {
        var json: JSONValue = [
            "namespace": .string(namespace), "name": .string(name), "outcome": .string(outcome?.word ?? "TimedOut"),
        ]
        switch outcome {
        case .failed(let message): json["message"] = .string(message)
        case .pendingApproval(let update), .outsideWindow(let update), .aborted(let update):
            json["update"] = .string(update)
        case .healthy, .deleted, nil: break
        }
        return json
    }

    var hasFailed: Bool {
        switch outcome {
        case .failed, .aborted, .deleted, nil: true
        case .healthy, .pendingApproval, .outsideWindow: false
        }
    }

    var line: String {
        switch outcome {
        case .healthy: "edgecluster.corbel.dev/\(name) is healthy\n"
        case .deleted: "edgecluster.corbel.dev/\(name) was deleted\n"
        case .failed(let message): "edgecluster.corbel.dev/\(name) failed: \(message)\n"
        case .pendingApproval(let update):
            "edgecluster.corbel.dev/\(name) is waiting for approval of \(update)\n"
                + "    corbel approve \(update) -n \(namespace)\n"
        case .outsideWindow(let update):
            "edgecluster.corbel.dev/\(name) continues with \(update) in its next maintenance window\n"
                + "    corbel rollout status \(update) -n \(namespace)\n"
        case .aborted(let update):
            "edgecluster.corbel.dev/\(name) stays as it is: \(update) was aborted; undo the change, and apply it again "
                + "if you still want it:\n    corbel rollout revert \(name) -n \(namespace)\n"
        case nil:
            "edgecluster.corbel.dev/\(name) is not healthy yet\n    corbel explain \(name) -n \(namespace)\n"
        }
    }
}

extension CommandContext {
    /// Follows a cluster until it is healthy, has failed or waits for an operator.
    ///
    /// - Parameter end: The uptime at which to stop. After that, the cluster is still judged once.
    func waitForCluster(_ key: ObjectKey, _ client: KubeClient, until end: Duration) async throws -> ClusterResult {
        let progress = progress
        let following = Following(client: client, time: time, progress: progress, timeout: end - time.uptime)
        let outcome = try await following.answer(about: key) { object in
            guard let object else { return ClusterOutcome.deleted }
            let judgement = ClusterJudgement(EdgeCluster(json: object.json))
            progress.event(judgement.summary)
            return judgement.outcome
        }
        return ClusterResult(namespace: key.namespace, name: key.name, outcome: outcome)
    }
}
