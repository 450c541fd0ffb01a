import ArgumentParser
import CorbelAPI
import Reports

/// The arguments that limit a log or a timeline to a period.
struct PeriodOptions: ParsableArguments, Sendable {
    @Option(
        help: ArgumentHelp(
            "The start: a time such as 2026-03-01T22:00:00Z, or how long ago, such as 2h.", valueName: "time"))
    var since: String?

    @Option(help: ArgumentHelp("The end, in the same forms.", valueName: "time"))
    var until: String?

    /// - Throws: `UserFacingError` if a value is no time, or the period is empty.
    func bounds(now: Timestamp) throws -> (since: Timestamp?, until: Timestamp?) {
        func time(_ text: String?, _ option: String) throws -> Timestamp? {
            guard let text else { return nil }
            if let time = Timestamp(rfc3339: text) ?? (try? DurationArgument(text)).map({ now - $0.duration }) {
                return time
            }
            throw UserFacingError(
                "\(option): \"\(text)\" is neither a time such as \(now.rfc3339), nor a duration such as 2h")
        }
        let (start, end) = try (time(since, "--since"), time(until, "--until"))
        if let start, let end, end < start { throw UserFacingError("--until: \(end) is before --since, \(start)") }
        return (start, end)
    }
}
