public import Effects
public import Logging

/// Keeps a component running until it is cancelled. After it ends or fails, it restarts 5 seconds later.
///
/// A component may fail in the same way for months, so a repeated error is logged as a warning only once.
public func keepRunning(
    _ component: String, time: any TimeSource, logger: Logger, _ body: () async throws -> Void
) async throws {
    var lastError = ""
    while true {
        let start = time.uptime
        do {
            try await body()
        } catch {
            try Task.checkCancellation()
            let message = "\(error)"
            let isNew = message != lastError || time.uptime - start >= .seconds(300)
            lastError = message
            logger.log(
                level: isNew ? .warning : .debug, "restarting a component",
                metadata: ["component": "\(component)", "error": "\(message)"])
        }
        try await time.sleep(for: .seconds(5))
    }
}
