public import CorbelAPI

/// An object of a layer before and after an update, as a plan shows it.
public struct ObjectDiff: Sendable {
    /// The kind, the namespace and the name.
    public let title: String
    /// `nil` if the object is new.
    public let old: Unstructured?
    /// `nil` if the object is deleted.
    public let new: Unstructured?

    /// Returns `nil` unless the change has an object on at least one side.
    public init?(_ change: PlanRecord.Change) {
        guard let prefix = ["manifests/", "hooks/"].first(where: change.path.hasPrefix) else { return nil }
        title = String(change.path.dropFirst(prefix.count))
        old = change.from?.objectValue.map { Unstructured(json: .object($0)) }
        new = change.to?.objectValue.map { Unstructured(json: .object($0)) }
        if old == nil, new == nil { return nil }
    }
}
