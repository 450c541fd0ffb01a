/// The OS slots of a host: `HostMachine.status.slots`.
public struct SlotStatus: NestedObject {
    public final class Fields: Sendable {
        public let booted = Field<Slot?>("booted", "The booted slot.")
        public let committed = Field<Slot?>("committed", "The slot that is known to be good.")
        public let a = Field<Content?>("a", "The content of slot A.", .extensible)
        public let b = Field<Content?>("b", "The content of slot B.", .extensible)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The operating system in a slot.
    public struct Content: NestedObject {
        public final class Fields: Sendable {
            public let version = Field<String>("version", "The version of the operating system.")
            public let digest = Field<String>("digest", "The digest of the image that the slot was written from.")
            public let state = Field<State>("state", "Whether the slot was written completely.", ifAbsent: .incomplete)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    public enum State: String, CaseIterable, FieldValue {
        case complete = "Complete"
        case incomplete = "Incomplete"
    }
}
