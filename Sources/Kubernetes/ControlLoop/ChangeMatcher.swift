import CorbelAPI

/// Evaluates the predicates of all watchers of a kind against one change. Most watchers ignore the same fields, so the
/// last result is cached.
struct ChangeMatcher {
    private let change: CacheChange
    private var latest: (ignored: [String], matches: Bool)?
    private lazy var specDiffers = change.differsOutsideStatus

    init(_ change: CacheChange) { self.change = change }

    mutating func matches(_ predicate: ChangePredicate) -> Bool {
        switch predicate {
        case .any: return true
        case .matching(let isMatch): return isMatch(change)
        case .spec(let read):
            guard let old = change.old, let new = change.new, !specDiffers else { return true }
            return read(old) != read(new)
        case .ignoring(let ignored):
            if let latest, latest.ignored == ignored { return latest.matches }
            let isMatch = specDiffers || change.statusDiffers(except: ignored)
            latest = (ignored, isMatch)
            return isMatch
        }
    }
}

extension CacheChange {
    /// Whether the object was created or deleted, or has changed in more than its status and the server's records.
    public var differsOutsideStatus: Bool {
        guard let old = old?.json, let new = new?.json else { return true }
        return Self.differ(old["metadata"], new["metadata"], except: ["resourceVersion", "managedFields"])
            || Self.differ(old, new, except: ["metadata", "status"])
    }

    fileprivate func statusDiffers(except ignored: [String]) -> Bool {
        Self.differ(old?.json["status"], new?.json["status"], except: ignored)
    }

    private static func differ(_ old: JSONValue?, _ new: JSONValue?, except ignored: [String]) -> Bool {
        guard let old = old?.objectValue, let new = new?.objectValue else { return old != new }
        return !old.equals(new, except: ignored)
    }
}
