/// A part of a program that keeps one thing as it should be. ``ComponentRuntime`` decides when it runs, repeats it
/// after an error, and reports it if it hangs or keeps failing.
///
/// A pass reads the state of the world, decides, and acts. It depends on no event, so it can be repeated at any time.
/// Put a decision that is more than a comparison into a pure type, and what it has to remember into the component.
public protocol Component: Sendable {
    /// The name in logs and in `status.failingComponents`, in lower case.
    var name: String { get }
    /// What starts another pass. The runtime reads this before a pass, so it misses no change during the pass.
    var inputs: [Input] { get }
    /// The time until the next pass if no input changes; `nil` for no such pass. The runtime reads this after a pass.
    var interval: Duration? { get }
    /// The time before the first pass.
    var initialDelay: Duration { get }
    /// How long a pass may take.
    var deadline: PassDeadline { get }

    /// Makes one pass.
    mutating func reconcile() async throws
}

extension Component {
    public var inputs: [Input] { [] }
    public var initialDelay: Duration { .zero }
    public var deadline: PassDeadline { .standard }
}

/// A value whose change starts a pass of a ``Component``.
public struct Input: Sendable {
    /// Returns once the value differs from what it was when the input was created, or the task is cancelled.
    let changed: @Sendable () async -> Void

    /// - Parameter part: Selects what matters of the source's value.
    public init<Value, Part: Equatable & Sendable>(
        _ source: Observed<Value>, _ part: @escaping @Sendable (Value) -> Part
    ) {
        let known = part(source.value)
        changed = { await source.wait { part($0) != known } }
    }
}

/// A component whose pass lasts for as long as it works, such as a server. It starts again when it has ended.
public struct Service: Component {
    public let name: String
    public var interval: Duration? { ComponentRuntime.retryInterval }
    public let deadline = PassDeadline.never
    private let serve: @Sendable () async throws -> Void

    public init(_ name: String, _ serve: @escaping @Sendable () async throws -> Void) {
        self.name = name
        self.serve = serve
    }

    public func reconcile() async throws { try await serve() }
}
