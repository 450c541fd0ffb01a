public import ControlLoop

/// Whether a host may go down now.
public enum Verdict: Sendable, Hashable {
    case allowed
    /// Not yet, but the cause ends by itself. The host may keep its cordon.
    case deferred(Wait)
    /// Not until something is repaired or a user acts. The host has to yield: its cordon or its open gate could block
    /// the repair.
    case blocked(Wait)

    /// Why the host may not go down; `nil` if it may.
    public var wait: Wait? {
        switch self {
        case .allowed: nil
        case .deferred(let wait), .blocked(let wait): wait
        }
    }

    /// The message of ``wait``.
    public var message: String? { wait?.message }

    /// Returns the stricter of two verdicts, with the first wait.
    public func and(_ other: @autoclosure () -> Verdict) -> Verdict {
        switch self {
        case .allowed: return other()
        case .blocked: return self
        case .deferred(let wait):
            if case .blocked = other() { return .blocked(wait) }
            return self
        }
    }
}
