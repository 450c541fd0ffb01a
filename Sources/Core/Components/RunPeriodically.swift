public import Effects
public import Logging

/// Runs `pass` at regular intervals until it is cancelled, as a component of the runtime that has adopted the task's
/// periodic work. If it throws, the next pass tries again.
///
/// - Parameter purpose: What a pass does, such as `delete old events`. It is the component's name.
public func runPeriodically(
    to purpose: String, every interval: Duration, deadline: PassDeadline = .longWork, time: any TimeSource,
    logger: Logger, _ pass: () async throws -> Void
) async throws {
    let runtime = ComponentRuntime.current ?? ComponentRuntime(time: time, logger: logger)
    defer { runtime.forget(purpose) }
    while true {
        _ = try await runtime.pass(of: purpose, within: deadline, ignoresOutages: false, pass)
        try await time.sleep(for: interval)
    }
}
