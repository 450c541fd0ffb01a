import Effects

/// Work that ends by itself or on request, in which case its task is cancelled.
final class CancellableWork: Sendable {
    private let ending = Signal()
    private let finished = Signal()

    /// Whether the work has ended, in either way.
    var isFinished: Bool { finished.isSent }

    /// Returns once the work has ended. Throws the error of the work if it ended by itself, and a `CancellationError`
    /// if the caller is cancelled.
    func run(_ work: @escaping @Sendable () async throws -> Void) async throws {
        defer { finished.send() }
        try await runTogether([work, ending.wait])
        try Task.checkCancellation()
    }

    func end() { ending.send() }

    /// Returns once the work has ended or the calling task is cancelled.
    func waitUntilFinished() async { await finished.wait() }
}
