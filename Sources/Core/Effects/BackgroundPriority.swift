/// The priority of transfers that keep a disk busy for minutes, and must not delay a datastore on the same disk.
public enum BackgroundPriority {
    private static let value = TaskLocal(wrappedValue: false)

    /// Whether the current task runs within ``run(_:)``.
    public static var isActive: Bool { value.get() }

    /// Runs `body`, whose operations on files and devices yield to those of other tasks and programs.
    public static func run<Value: Sendable>(_ body: @Sendable () async throws -> Value) async rethrows -> Value {
        try await value.withValue(true, operation: body)
    }
}
