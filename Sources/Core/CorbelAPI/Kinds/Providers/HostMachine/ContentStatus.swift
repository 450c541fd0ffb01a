/// What a control-plane host keeps for its site: `HostMachine.status.content`.
public struct ContentStatus: NestedObject {
    public final class Fields: Sendable {
        public let revisions = Field<[String]>(
            "revisions",
            "The revisions whose layers and container images the host has, except for images that the hub lacks.",
            .omitEmpty)
        public let message = Field<String?>("message", "What the host is fetching, or why it cannot.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(revisions: [String], message: String? = nil) {
        json = [:]
        self.revisions = revisions
        self.message = message
    }
}
