import CorbelAPI

/// The pauses between a host's attempts to reach its hub: exponential backoff with full jitter, so that a fleet that
/// lost its hub at one moment does not return at one moment.
public struct ReconnectBackoff: Sendable {
    /// The longest pause, unless ``window`` is longer.
    private static let limit = Duration.seconds(20)

    /// The ``window`` of the largest fleets.
    static let longestWindow = Duration.seconds(60)

    /// The longest first pause.
    public var window = Duration.seconds(1)
    /// The number of pauses since the last success.
    public private(set) var failures = 0

    public init() {}

    /// Returns the ``window`` in which a hub accepts a fleet of this size.
    public static func window(forHosts count: Int) -> Duration { min(.milliseconds(max(count, 1000)), longestWindow) }

    /// Returns the next pause.
    ///
    /// - Parameter fraction: A random number from 0 to 1.
    public mutating func next(_ fraction: Double) -> Duration {
        defer { failures += 1 }
        return window.doubled(failures, upTo: max(window, Self.limit)) * fraction
    }

    /// Records a success.
    public mutating func reset() { failures = 0 }
}
