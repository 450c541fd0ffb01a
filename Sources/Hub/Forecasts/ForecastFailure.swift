public import CorbelAPI

/// Why an update has no forecast.
public struct ForecastFailure: Error, Hashable {
    /// The reason in CamelCase.
    public var reason: String
    /// A human-readable message of at most 1,000 characters.
    public var message: String

    /// Truncates `message`, which may list a problem for each of many hosts.
    public init(_ reason: String, _ message: String) {
        self.reason = reason
        self.message = String(message.prefix(1000))
    }

    /// The failure as it is stored in a ``ForecastRecord``.
    public var notice: Notice { Notice(reason: reason, message: message) }
}
