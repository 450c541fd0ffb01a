import CorbelAPI

/// The metadata that only the server sets.
enum ServerFields {
    /// The fields of `metadata` that a write never changes, whatever the request contains. Managed fields have
    /// rules of their own.
    static let metadata = [
        "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation", "resourceVersion",
        "selfLink",
        "uid",
    ]
}
