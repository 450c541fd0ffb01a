public import CorbelAPI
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

/// Does a loop's work for one object, and logs any error, so that the loop continues with the other objects.
///
/// - Throws: Only `CancellationError`.
public func isolatingErrors(of object: ObjectKey, logger: Logger, _ work: () async throws -> Void) async throws {
    do {
        try await work()
    } catch {
        try Task.checkCancellation()
        logger.warning("cannot process an object", metadata: ["object": "\(object)", "error": "\(error)"])
    }
}
