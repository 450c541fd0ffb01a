import Glibc
public import UnixSignals

/// Runs an operation until it ends or the process receives SIGTERM, SIGINT (Ctrl-C) or SIGHUP (its terminal is closed).
///
/// The terminal also sends SIGINT to a ``ForegroundProgram``. While one runs, only that program decides what to do.
public enum SignalCancellation {
    /// - Returns: The signal that ended `body`; `nil` if `body` ended by itself.
    /// - Throws: The error of `body`, except for the cancellation by the signal.
    @discardableResult
    public static func run(_ body: @escaping @Sendable () async throws -> Void) async throws -> UnixSignal? {
        // Trap the signals first: an early one would kill the process.
        var trapped: [UnixSignal] = [.sigterm, .sigint]
        if !outlivesTerminal { trapped.append(.sighup) }
        let signals = await UnixSignalsSequence(trapping: trapped)
        return try await withThrowingTaskGroup(of: UnixSignal?.self) { group in
            group.addTask {
                try await body()
                return nil
            }
            group.addTask {
                for await signal in signals where signal != .sigint || !ForegroundProgram.isRunning { return signal }
                return nil
            }
            let signal = try await group.next() ?? nil
            group.cancelAll()
            do {
                while try await group.next() != nil {}
            } catch is CancellationError {
                return signal
            }
            return signal
        }
    }

    /// Whether the process ignores SIGHUP, because it was started with `nohup`. A trap would replace that.
    private static var outlivesTerminal: Bool {
        var current = sigaction()
        sigaction(SIGHUP, nil, &current)
        let handler = unsafeBitCast(current.__sigaction_handler.sa_handler, to: Int.self)
        return handler == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
