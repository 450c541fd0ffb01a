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
        var stored = JournalFormat()
        switch self {
        case .progress(let progress): stored.progress = JournalFormat.Progress(json: progress.json)
        case .finished(let status): stored.finished = status
        case .leftCluster(let status): stored.leftCluster = status
        case .running(let state): return [JournalFormat.fields.running.key: state?.json ?? .null]
        case .fencingToken(let token):
            stored.fencingToken = JournalFormat.Token {
                $0.epoch = token.epoch
                $0.leaseTransitions = token.leaseTransitions
            }
        case .failedImage(let digest): stored.failedImage = digest
        case .clearedImage(let digest): stored.clearedImage = digest
        case .committed(let slot): stored.committed = slot
        }
        return stored.json
    }

    init?(json: JSONValue) {
        guard let members = json.objectValue, members.count == 1, let (name, value) = members.first else { return nil }
        let stored = JournalFormat(json: json)
        let fields = JournalFormat.fields
        let entry: JournalEntry? =
            switch name {
            case fields.progress.key: TaskProgress(json: value).map(JournalEntry.progress)
            case fields.finished.key: stored.finished.map(JournalEntry.finished)
            case fields.leftCluster.key: stored.leftCluster.map(JournalEntry.leftCluster)
            case fields.running.key: value.isNull ? .running(nil) : stored.running.map(JournalEntry.running)
            case fields.fencingToken.key: FencingToken(stored: stored.fencingToken).map(JournalEntry.fencingToken)
            case fields.failedImage.key: stored.failedImage.map(JournalEntry.failedImage)
            case fields.clearedImage.key: stored.clearedImage.map(JournalEntry.clearedImage)
            case fields.committed.key: stored.committed.map(JournalEntry.committed)
            default: nil
            }
        guard let entry else { return nil }
        self = entry
    }
}

extension FencingToken {
    fileprivate init?(stored: JournalFormat.Token?) {
        guard let epoch = stored?.epoch, let transitions = stored?.leaseTransitions else { return nil }
        self.init(epoch: epoch, leaseTransitions: transitions)
    }
}
