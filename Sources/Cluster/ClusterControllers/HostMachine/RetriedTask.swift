import CorbelAPI

/// A task that is retried after a failure, with a backoff from 30 seconds to 15 minutes. Each attempt needs a new task
/// ID, so the ID carries the attempt's number; the first attempt has the plain name.
struct RetriedTask {
    static let longestDelay = Duration.seconds(900)
    private static let shortestDelay = Duration.seconds(30)

    let name: String

    func id(attempt: Int) -> String { attempt == 1 ? name : "\(name)-\(attempt)" }

    /// Returns the attempt that a task ID stands for, from 1, or `nil` for another task.
    func attempt(in id: String) -> Int? {
        if id == name { return 1 }
        return id.hasPrefix(name + "-") ? Self.number(id.dropFirst(name.count + 1)) : nil
    }

    /// Parses the number of an attempt from an ID or an annotation. Users can write both, so the number is limited to
    /// 32 bits, which keeps the increment from overflowing.
    static func number(_ text: some StringProtocol) -> Int? { Int32(text).map { Int($0) } }

    /// Returns the remaining backoff after a failed attempt, or `nil` if the next attempt is due.
    static func backoff(since failure: Timestamp?, after attempts: Int, now: Timestamp) -> Duration? {
        let delay = shortestDelay.doubled(attempts - 1, upTo: longestDelay)
        return (failure ?? now).remaining(of: delay, now: now)
    }

    /// Returns the remaining backoff after a host has failed in such a task, or `nil` if the next attempt is due.
    static func backoff(of host: HostMachine, after attempts: Int, now: Timestamp) -> Duration? {
        // The host's clock may be wrong by years, so count from the controller's timestamp too.
        let failure = host.currentTaskStatus?.since
        let start = host.annotation(Annotation.retriedTaskSince).flatMap(Timestamp.init(rfc3339:))
        return [failure, start].compactMap(\.self).compactMap { backoff(since: $0, after: attempts, now: now) }.max()
    }
}

extension HostMachine {
    /// Gives the host a task that is retried after a failure.
    mutating func attempt(_ task: HostTask, now: Timestamp) {
        self.task = task
        annotations[Annotation.retriedTaskSince] = now.rfc3339
    }
}
