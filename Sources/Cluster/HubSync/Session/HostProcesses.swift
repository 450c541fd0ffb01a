public import CorbelAPI

/// What uses a host's processors and memory at one moment.
public struct HostProcesses: NestedObject {
    public final class Fields: Sendable {
        public let processes = Field<[Usage]>("processes", "Those with the most CPU time, and the largest.")
        public let pods = Field<[Usage]>("pods", "The sums of each pod's processes.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public struct Usage: NestedObject {
        public final class Fields: Sendable {
            public let id = Field<Int?>("pid", "The ID of the process.")
            public let name = Field<String>("name", "The name of its program. Arguments may be secret.")
            public let pod = Field<String?>("pod", "The UID of its pod.")
            public let millicores = Field<Int>("millicores", "Its CPU time, in thousandths of a processor.")
            public let kibibytes = Field<Int>("kibibytes", "Its resident memory.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }
}
