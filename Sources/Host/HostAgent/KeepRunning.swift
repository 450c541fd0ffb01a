import Effects
import Logging

/// Keeps a part of the agent running until it is cancelled. A part that ends or fails restarts 5 seconds later; the
/// other parts continue.
///
/// A part may fail in the same way at every start, for months. The error is then logged as a warning only once.
func keepRunning(
    _ part: String, time: any TimeSource, logger: Logger, _ body: () async throws -> Void
) async throws {
    var known = ""
    while true {
        let start = time.uptime
        do {
            try await body()
        } catch {
            try Task.checkCancellation()
            let message = "\(error)"
            let isNews = message != known || time.uptime - start >= .seconds(300)
            known = message
            logger.log(level: isNews ? .warning : .debug, "restarting \(part) after an error: \(message)")
        }
        try await time.sleep(for: .seconds(5))
    }
}
