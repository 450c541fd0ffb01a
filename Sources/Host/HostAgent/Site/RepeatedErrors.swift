import CorbelAPI

/// Deduplicates errors that recur with every attempt. Each is logged as a warning once, and again if its message
/// changes.
struct RepeatedErrors: Sendable {
    private var messages: [String: String] = [:]

    /// Whether an error has not been logged yet. An unreachable server or a conflict never counts: the next attempt may
    /// succeed.
    mutating func isNew(_ error: any Error, of operation: String) -> Bool {
        if let error = error as? StatusError, error.isTransient || error.reason == .conflict { return false }
        let message = "\(error)"
        guard messages[operation] != message else { return false }
        messages[operation] = message
        return true
    }

    /// Records that an operation has succeeded.
    mutating func clear(for operation: String) { messages[operation] = nil }
}
