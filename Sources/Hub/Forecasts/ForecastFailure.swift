public import CorbelAPI

/// Why an update has no forecast.
public struct ForecastFailure: Error, Hashable {
    public var reason: Finding.Reason
    /// A human-readable message of at most 1,000 characters.
    public var message: String

    /// Truncates `message`, which may list a problem for each of many hosts.
    public init(_ reason: Finding.Reason, _ message: String) {
        self.reason = reason
        self.message = String(message.prefix(1000))
    }

    /// The failure as it is stored in a ``ForecastRecord``.
    public var finding: Finding { Finding(.risks, reason, message: message) }
}
