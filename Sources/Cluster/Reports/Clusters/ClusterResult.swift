public import CorbelAPI

/// The result of waiting for a cluster.
public struct ClusterResult: Sendable, Hashable {
    var namespace: String
    var name: String
    /// `nil` if the wait timed out.
    var outcome: ClusterOutcome?

    public init(namespace: String, name: String, outcome: ClusterOutcome?) {
        self.namespace = namespace
        self.name = name
        self.outcome = outcome
    }

    /// `{namespace, name, outcome, message?, update?}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "namespace": .string(namespace), "name": .string(name), "outcome": .string(outcome?.name ?? "TimedOut"),
        ]
        switch outcome {
        case .failed(let message): json["message"] = .string(message)
        case .pendingApproval(let update), .outsideWindow(let update), .aborted(let update):
            json["update"] = .string(update)
        case .healthy, .deleted, nil: break
        }
        return json
    }

    public var hasFailed: Bool {
        switch outcome {
        case .failed, .aborted, .deleted, nil: true
        case .healthy, .pendingApproval, .outsideWindow: false
        }
    }

    public var line: String {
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
            "edgecluster.corbel.dev/\(name) is unchanged: \(update) was aborted; undo the change, and apply it again "
                + "if you still want it:\n    corbel rollout revert \(name) -n \(namespace)\n"
        case nil:
            "edgecluster.corbel.dev/\(name) is not healthy yet\n    corbel explain \(name) -n \(namespace)\n"
        }
    }
}

extension ClusterResult {
    /// The name of the update that waits for approval, if there is one.
    public var pendingUpdate: String? {
        if case .pendingApproval(let name)? = outcome { name } else { nil }
    }
}
