public import CorbelAPI
public import Effects
public import Logging

/// Runs components: wakes them, repeats them after errors, and knows which of them keep failing.
public struct ComponentRuntime: Sendable {
    /// The longest time from a failed pass to the next, unless a server asks for more.
    static let retryInterval = Duration.seconds(5)
    /// The same for a component that is reported as failing.
    private static let slowRetryInterval = Duration.seconds(30)

    /// The runtime that reports the work of ``runPeriodically(to:every:deadline:time:logger:_:)`` in the current task.
    static var current: ComponentRuntime? { ofTask.get() }
    private static let ofTask = TaskLocal<ComponentRuntime?>(wrappedValue: nil)

    private let statuses = Observed<[String: ComponentStatus]>([:])
    private let time: any TimeSource
    private let logger: Logger

    public init(time: any TimeSource, logger: Logger) {
        self.time = time
        self.logger = logger
    }

    /// The first components that hang or keep failing, by name.
    public var failures: [ComponentFailure] {
        let errors = statuses.value.compactMapValues { $0.failure(at: time.uptime) }
        return errors.sorted { $0.key < $1.key }.prefix(ComponentFailure.limit).map {
            ComponentFailure(name: $0.key, message: $0.value)
        }
    }

    /// Runs the components side by side until the task is cancelled. No error of one stops another.
    public func run(_ components: [any Component]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for component in components { group.addTask { try await run(component) } }
            await Signal().wait()
        }
        throw CancellationError()
    }

    /// Runs `body`, and also reports the periodic work that it starts.
    public func adoptingPeriodicWork(of body: () async throws -> Void) async throws {
        try await Self.ofTask.withValue(self) { try await body() }
    }

    private func run(_ first: any Component) async throws {
        var component = first
        defer { forget(first.name) }
        if component.initialDelay > .zero { try await time.sleep(for: component.initialDelay) }
        while true {
            let inputs = component.inputs
            guard
                let error = try await pass(of: first.name, within: first.deadline, { try await component.reconcile() })
            else {
                try await time.wait(for: inputs, atMost: component.interval)
                continue
            }
            let isFailing = statuses.value[first.name]?.failure(at: time.uptime) != nil
            let limit = isFailing ? Self.slowRetryInterval : Self.retryInterval
            let pause = min(component.interval ?? limit, limit)
            try await time.sleep(for: max(pause, (error as? StatusError)?.retryAfter ?? .zero))
        }
    }

    /// Runs and records one pass, and returns its error. Throws only `CancellationError`.
    ///
    /// - Parameter ignoresOutages: Whether the servers that the pass uses have alerts of their own.
    func pass(
        of name: String, within deadline: PassDeadline, ignoresOutages: Bool = true, _ body: () async throws -> Void
    ) async throws -> (any Error)? {
        statuses.change { $0[name, default: ComponentStatus(deadline: deadline)].startPass(at: time.uptime) }
        do {
            try await body()
            forget(name)
            return nil
        } catch {
            try Task.checkCancellation()
            let status = error as? StatusError
            let isOutage = status?.isTransient == true && status?.reason != .internalError
            if isOutage && ignoresOutages || status?.reason == .conflict { forget(name) }
            let isNew = statuses.change { $0[name]?.record(status?.message ?? "\(error)", at: time.uptime) ?? false }
            logger.log(
                level: isNew ? .warning : .debug, "a component has failed",
                metadata: ["component": "\(name)", "error": "\(error)"])
            return error
        }
    }

    func forget(_ name: String) { statuses.change { $0[name] = nil } }
}

extension TimeSource {
    /// Returns when one of the inputs has changed, or after `interval` unless that is `nil`.
    ///
    /// - Throws: `CancellationError`.
    public func wait(for inputs: [Input], atMost interval: Duration?) async throws {
        if inputs.isEmpty, let interval { return try await sleep(for: interval) }
        var waits: [(@Sendable () async throws -> Void)?] = inputs.map { $0.changed }
        waits.append { if let interval { try await sleep(for: interval) } else { await Signal().wait() } }
        try await runTogether(waits)
        try Task.checkCancellation()
    }
}
