public import CorbelAPI

/// A fact that the agent must persist. Each entry is self-contained: its meaning does not depend on earlier entries.
public enum JournalEntry: Sendable, Hashable {
    case progress(TaskProgress)
    /// A task has finished. Clears the progress of the same task.
    case finished(HostTaskStatus)
    /// This task has reset the host. It clears everything recorded about the cluster, since the next cluster starts
    /// with a lower epoch and may reuse task IDs.
    case leftCluster(HostTaskStatus)
    /// The state that the host runs; `nil` for a host without a cluster.
    case running(HostState?)
    case fencingToken(FencingToken)
    case failedImage(digest: String)
    /// Removes the image from the failed images: a user has retried it, or it has been committed.
    case clearedImage(digest: String)
    /// The committed slot, recorded here in case both copies of the boot variables are lost.
    case committed(Slot)
}

extension JournalEntry {
    var json: JSONValue {
        switch self {
        case .progress(let progress): ["progress": progress.json]
        case .finished(let status): ["finished": status.json]
        case .leftCluster(let status): ["leftCluster": status.json]
        case .running(let state): ["running": state?.json ?? .null]
        case .fencingToken(let token): ["fencingToken": token.json]
        case .failedImage(let digest): ["failedImage": .string(digest)]
        case .clearedImage(let digest): ["clearedImage": .string(digest)]
        case .committed(let slot): ["committed": .string(slot.rawValue)]
        }
    }

    init?(json: JSONValue) {
        guard let fields = json.objectValue, fields.count == 1, let (name, value) = fields.first else { return nil }
        let entry: JournalEntry? =
            switch name {
            case "progress": TaskProgress(json: value).map(JournalEntry.progress)
            case "finished": HostTaskStatus(json: value).map(JournalEntry.finished)
            case "leftCluster": HostTaskStatus(json: value).map(JournalEntry.leftCluster)
            case "running": value.isNull ? .running(nil) : HostState.decodeField(value).map(JournalEntry.running)
            case "fencingToken": FencingToken(json: value).map(JournalEntry.fencingToken)
            case "failedImage": value.stringValue.map(JournalEntry.failedImage)
            case "clearedImage": value.stringValue.map(JournalEntry.clearedImage)
            case "committed": value.stringValue.flatMap(Slot.init).map(JournalEntry.committed)
            default: nil
            }
        guard let entry else { return nil }
        self = entry
    }
}

extension FencingToken {
    fileprivate var json: JSONValue { ["epoch": JSONValue(epoch), "leaseTransitions": JSONValue(leaseTransitions)] }

    fileprivate init?(json: JSONValue) {
        guard let epoch = json["epoch"]?.intValue, let transitions = json["leaseTransitions"]?.intValue else {
            return nil
        }
        self.init(epoch: epoch, leaseTransitions: transitions)
    }
}
