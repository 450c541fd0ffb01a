public import CorbelAPI

/// A fact that the agent must persist. Each entry is self-contained: its meaning does not depend on earlier entries.
public enum JournalEntry: Sendable, Hashable {
    case progress(TaskProgress)
    /// A task has finished. Clears the progress of the same task.
    case finished(HostTaskStatus)
    /// The host has left its cluster through this task. Everything recorded about that cluster is void: the next one
    /// counts its epochs from the start, and may reuse task IDs.
    case left(HostTaskStatus)
    /// The state that the host runs; `nil` for a host without a cluster.
    case running(HostState?)
    case seen(FencingToken)
    case failedImage(digest: String)
    /// The image is no longer refused: it was started again because a user asked for it, or has since been committed.
    case forgivenImage(digest: String)
    /// The committed slot, recorded here in case both copies of the boot variables are lost.
    case committed(Slot)
}

extension JournalEntry {
    var json: JSONValue {
        switch self {
        case .progress(let progress): ["progress": progress.json]
        case .finished(let status): ["finished": status.json]
        case .left(let status): ["left": status.json]
        case .running(let state): ["running": state?.json ?? .null]
        case .seen(let authority):
            ["seen": ["epoch": JSONValue(authority.epoch), "leaseTransitions": JSONValue(authority.leaseTransitions)]]
        case .failedImage(let digest): ["failedImage": .string(digest)]
        case .forgivenImage(let digest): ["forgivenImage": .string(digest)]
        case .committed(let slot): ["committed": .string(slot.rawValue)]
        }
    }

    init?(json: JSONValue) {
        guard let fields = json.objectValue, fields.count == 1, let (name, value) = fields.first else { return nil }
        let entry: JournalEntry? =
            switch name {
            case "progress": TaskProgress(json: value).map(JournalEntry.progress)
            case "finished": HostTaskStatus(json: value).map(JournalEntry.finished)
            case "left": HostTaskStatus(json: value).map(JournalEntry.left)
            case "running": value.isNull ? .running(nil) : HostState(json: value).map(JournalEntry.running)
            case "seen": FencingToken(json: value).map(JournalEntry.seen)
            case "failedImage": value.stringValue.map(JournalEntry.failedImage)
            case "forgivenImage": value.stringValue.map(JournalEntry.forgivenImage)
            case "committed": value.stringValue.flatMap(Slot.init).map(JournalEntry.committed)
            default: nil
            }
        guard let entry else { return nil }
        self = entry
    }
}

extension FencingToken {
    fileprivate init?(json: JSONValue) {
        guard let epoch = json["epoch"]?.intValue, let transitions = json["leaseTransitions"]?.intValue else {
            return nil
        }
        self.init(epoch: epoch, leaseTransitions: transitions)
    }
}
