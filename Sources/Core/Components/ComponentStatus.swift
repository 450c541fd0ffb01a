/// Decides when the errors of a component are worth a warning, and when the component counts as failing.
struct ComponentStatus: Sendable, Hashable {
    /// How long a component may fail before it is reported. Most errors end with the next attempt, or with a restart
    /// of what has caused them.
    static let gracePeriod = Duration.seconds(120)

    /// The last error; `nil` unless all passes since `since` have failed.
    private var message: String?
    private var since = Duration.zero
    /// The error to report; `nil` while the component works, and during the grace period.
    private(set) var failure: String?

    /// Records a failed pass, and returns whether its error is new.
    mutating func record(_ error: String, at uptime: Duration) -> Bool {
        defer { message = error }
        if message == nil { since = uptime }
        // Keep the first text, since one that differs each time would cause a write each time.
        if uptime - since >= Self.gracePeriod { failure = failure ?? error }
        return error != message
    }
}
