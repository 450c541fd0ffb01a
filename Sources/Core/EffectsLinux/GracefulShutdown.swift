/// Runs work that needs a graceful shutdown: on cancellation the work is signalled to stop and gets a grace period
/// before its own task is cancelled.
public enum GracefulShutdown {
    /// How long the shutdown may take before the work is cancelled after all.
    public static let gracePeriod = Duration.seconds(5)

    /// Runs `work` to its end. If the caller is cancelled, `end` is called to stop it.
    ///
    /// - Throws: The error of `work`, and `CancellationError` if the caller was cancelled.
    public static func run(
        _ work: @escaping @Sendable () async throws -> Void, end: @escaping @Sendable () async -> Void
    ) async throws {
        // An unstructured task, since a child task would be cancelled together with the caller.
        let task = Task { try await work() }
        try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            Task {
                await end()
                try? await Task.sleep(for: gracePeriod, clock: .suspending)
                task.cancel()
            }
        }
        try Task.checkCancellation()
    }
}
