import CorbelAPI

/// A task that is retried after a failure, because nobody is on site. The backoff grows from 30 seconds to 15
/// minutes. The ID identifies a task, so every attempt has its own; the first has the plain name.
struct RetriedTask {
    static let longestDelayInMinutes = 15
    private static let shortestDelay = Duration.seconds(30)

    let name: String

    func id(attempt: Int) -> String { attempt == 1 ? name : "\(name)-\(attempt)" }

    /// Returns the attempt that a task ID stands for, from 1, or `nil` for another task.
    func attempt(in id: String) -> Int? {
        if id == name { return 1 }
        return id.hasPrefix(name + "-") ? Self.number(id.dropFirst(name.count + 1)) : nil
    }

    /// Returns the number of an attempt from an ID or an annotation, or `nil` if there is none. Users may write there
    /// too: the 32-bit limit leaves room for the next number.
    static func number(_ text: some StringProtocol) -> Int? { Int32(text).map { Int($0) } }

    /// Returns the remaining backoff after a failed attempt, or `nil` if the next attempt is due.
    static func rest(since failure: Timestamp?, after attempts: Int, now: Timestamp) -> Duration? {
        let pause = min(shortestDelay * (1 << min(attempts - 1, 6)), .seconds(60 * longestDelayInMinutes))
        return (failure ?? now).rest(of: pause, now: now)
    }

    /// Returns the remaining backoff after a host has failed in such a task, or `nil` if the next attempt is due.
    static func rest(of host: HostMachine, after attempts: Int, now: Timestamp) -> Duration? {
        // By the host's clock, which may be wrong by years, and by that of its plane.
        let failure = host.currentTaskStatus?.since
        let start = host.annotation(Annotation.retriedTaskSince).flatMap(Timestamp.init(rfc3339:))
        return [failure, start].compactMap(\.self).compactMap { rest(since: $0, after: attempts, now: now) }.max()
    }
}

extension HostMachine {
    /// Gives the host a task that is retried after a failure.
    mutating func attempt(_ task: HostTask, now: Timestamp) {
        self.task = task
        annotations[Annotation.retriedTaskSince] = now.rfc3339
    }
}
