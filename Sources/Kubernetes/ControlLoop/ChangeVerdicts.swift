import CorbelAPI

/// Decides for each watcher of a kind whether a change matches its predicate. Most watchers ignore the same fields,
/// and those that follow each other share a verdict.
struct ChangeVerdicts {
    private let change: CacheChange
    private var latest: (unread: [String], matches: Bool)?
    private lazy var intentDiffers = change.differsOutsideStatus

    init(_ change: CacheChange) { self.change = change }

    mutating func matches(_ predicate: ChangePredicate) -> Bool {
        switch predicate {
        case .any: return true
        case .matching(let concerns): return concerns(change)
        case .intent(let read):
            guard let old = change.old, let new = change.new, !intentDiffers else { return true }
            return read(old) != read(new)
        case .ignoring(let unread):
            if let latest, latest.unread == unread { return latest.matches }
            let verdict = intentDiffers || change.statusDiffers(except: unread)
            latest = (unread, verdict)
            return verdict
        }
    }
}

extension CacheChange {
    fileprivate var differsOutsideStatus: Bool {
        guard let old = old?.json, let new = new?.json else { return true }
        return Self.differ(old["metadata"], new["metadata"], except: ["resourceVersion", "managedFields"])
            || Self.differ(old, new, except: ["metadata", "status"])
    }

    fileprivate func statusDiffers(except unread: [String]) -> Bool {
        Self.differ(old?.json["status"], new?.json["status"], except: unread)
    }

    private static func differ(_ old: JSONValue?, _ new: JSONValue?, except unread: [String]) -> Bool {
        guard let old = old?.objectValue, let new = new?.objectValue else { return old != new }
        return !old.equals(new, except: unread)
    }
}
