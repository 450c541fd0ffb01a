/// A component of a host's agent that keeps failing: an element of `status.failingComponents`.
public struct ComponentFailure: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The component's name, as in the agent's log.", .length(0...64))
        public let message = Field<String>("message", "The error of its last attempt.", .length(0...1000))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// How many a host reports, so that its status stays small.
    public static let limit = 8

    /// Creates the entry, with no more of the message than a status has room for.
    public init(name: String, message: String) {
        json = [:]
        self.name = name
        self.message = String(repairing: message.utf8.prefix(300))
    }
}

extension [ComponentFailure] {
    /// The failures as one sentence.
    public var summary: String { map { "\($0.name): \($0.message)" }.joined(separator: "; ") }
}
