/// Runs work that needs a graceful shutdown: on cancellation the work is asked to end and waited for, instead of
/// being cancelled itself.
public enum GracefulShutdown {
    /// How long the shutdown may take before the work is cancelled after all.
    private static let patience = Duration.seconds(5)

    /// Runs `work` to its end. If the caller is cancelled, `end` asks the work to end.
    ///
    /// - Throws: The error of `work`, and `CancellationError` if the work ended because it was asked to.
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
                try? await Task.sleep(for: patience, clock: .suspending)
                task.cancel()
            }
        }
        try Task.checkCancellation()
    }
}
