public import CorbelAPI
public import Effects
public import Logging

/// Runs components: wakes them, repeats them after errors, and knows which of them keep failing.
public struct ComponentRuntime: Sendable {
    /// The longest time from a failed pass to the next, unless a server asks for more.
    static let retryInterval = Duration.seconds(5)
    /// The same for a component that is reported as failing.
    private static let slowRetryInterval = Duration.seconds(30)
    /// How long a pass has to last for earlier errors to count as over. The pass of a ``Service`` never succeeds.
    static let settlingTime = Duration.seconds(60)

    private let errors = Observed<[String: String]>([:])
    private let time: any TimeSource
    private let logger: Logger

    public init(time: any TimeSource, logger: Logger) {
        self.time = time
        self.logger = logger
    }

    /// The first components that keep failing, by name.
    public var failures: [ComponentFailure] {
        errors.value.sorted { $0.key < $1.key }.prefix(ComponentFailure.limit).map {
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

    private func run(_ first: any Component) async throws {
        var (component, status) = (first, ComponentStatus())
        defer { errors.change { $0[first.name] = nil } }
        if component.initialDelay > .zero { try await time.sleep(for: component.initialDelay) }
        while true {
            let (inputs, start) = (component.inputs, time.uptime)
            do {
                try await pass(of: &component, isFailing: status.failure != nil)
                status = ComponentStatus()
                errors.change { $0[first.name] = nil }
                try await time.wait(for: inputs, atMost: component.interval)
            } catch {
                try Task.checkCancellation()
                if time.uptime - start >= Self.settlingTime { status = ComponentStatus() }
                record(error, of: first.name, in: &status)
                let limit = status.failure == nil ? Self.retryInterval : Self.slowRetryInterval
                let pause = min(component.interval ?? limit, limit)
                try await time.sleep(for: max(pause, (error as? StatusError)?.retryAfter ?? .zero))
            }
        }
    }

    private func pass(of component: inout any Component, isFailing: Bool) async throws {
        guard isFailing else { return try await component.reconcile() }
        let name = component.name
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                try await time.sleep(for: Self.settlingTime)
                errors.change { $0[name] = nil }
            }
            defer { group.cancelAll() }
            try await component.reconcile()
        }
    }

    private func record(_ error: any Error, of name: String, in status: inout ComponentStatus) {
        var isNew = false
        if let error = error as? StatusError,
            error.isTransient && error.reason != .internalError || error.reason == .conflict
        {
            // A hub or a site that is down has its own alert, and is no fault of the component.
            status = ComponentStatus()
        } else {
            isNew = status.record((error as? StatusError)?.message ?? "\(error)", at: time.uptime)
        }
        errors.change { [status] in $0[name] = status.failure }
        logger.log(
            level: isNew ? .warning : .debug, "a component has failed",
            metadata: ["component": "\(name)", "error": "\(error)"])
    }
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
