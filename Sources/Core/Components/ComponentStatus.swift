import CorbelAPI

/// Decides when the errors of a component are worth a warning, and when the component counts as failing. All times are
/// uptimes.
struct ComponentStatus: Sendable, Hashable {
    /// How long a component may go without a success before it is reported. Most errors end with the next attempt, or
    /// with a restart of what has caused them.
    static let gracePeriod = Duration.seconds(120)
    /// How long a pass without an end has to last to count as a success. That is longer than a command's timeout.
    static let settlingTime = Duration.seconds(90)

    private let deadline: PassDeadline
    /// When the current pass has started; `nil` between two passes.
    private var start: Duration?
    /// When the first pass after the last success has failed; `nil` if none has.
    private var failingSince: Duration?
    private var lastError = ""
    private var reportedError = ""

    init(deadline: PassDeadline) { self.deadline = deadline }

    mutating func startPass(at uptime: Duration) { start = uptime }

    /// Records a failed pass, and returns whether its error is new.
    mutating func record(_ error: String, at uptime: Duration) -> Bool {
        if hasSettled(at: uptime) { self = ComponentStatus(deadline: deadline) }
        let since = failingSince ?? uptime
        // A text that differs each time would cause a write each time.
        if uptime - since < Self.gracePeriod { reportedError = error }
        defer { lastError = error }
        failingSince = since
        start = nil
        return error != lastError
    }

    /// Returns what to report; `nil` while the component works, and during the grace period.
    func failure(at uptime: Duration) -> String? {
        if let start, let limit = deadline.duration, uptime - start >= limit {
            return "it has been busy for more than \(limit.goNotation), and may hang"
        }
        guard let failingSince, !hasSettled(at: uptime), uptime - failingSince >= Self.gracePeriod else { return nil }
        return reportedError
    }

    private func hasSettled(at uptime: Duration) -> Bool {
        deadline == .never && start.map { uptime - $0 >= Self.settlingTime } ?? false
    }
}
