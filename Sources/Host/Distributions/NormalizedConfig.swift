public import CorbelAPI

/// `cluster.config` as hosts read it, and warnings about what it has lost.
public struct NormalizedConfig: Sendable {
    public var config: JSONValue
    /// A sentence for each value that Corbel replaces with another, or that displaces a list of defaults.
    public var overridden: [String] = []
    /// A sentence for each key that the distribution does not know.
    public var unread: [String] = []
}
