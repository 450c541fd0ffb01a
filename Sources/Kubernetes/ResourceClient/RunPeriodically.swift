import CorbelAPI
public import Effects
public import Logging

/// Runs `pass` at regular intervals until it is cancelled. If it throws, the error is logged, and the
/// next pass tries again.
///
/// - Parameter purpose: What a pass does, for the log, such as `delete old events`.
public func runPeriodically(
    to purpose: String, every interval: Duration, time: any TimeSource, logger: Logger, _ pass: () async throws -> Void
) async throws {
    while true {
        do {
            try await pass()
        } catch {
            try Task.checkCancellation()
            logger.warning(
                "periodic task failed",
                metadata: ["task": "\(purpose)", "error": "\(error)", "retryIn": "\(interval.goNotation)"])
        }
        try await time.sleep(for: interval)
    }
}
