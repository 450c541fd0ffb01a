/// An element of `status.waits`: what an object waits for, since when, and what would end the wait.
public struct RecordedWait: NestedObject {
    public final class Fields: Sendable {
        public let reason = Field<WaitReason?>("reason", "What the object waits for.", .length(0...253))
        public let message = Field<String>("message", "A human-readable message with details.", .length(0...65_536))
        public let on = Field<String>("on", "The object that is waited for, as `KIND NAMESPACE/NAME`.", .omitEmpty)
        public let since = Field<Timestamp?>("since", "When the wait started.")
        public let deadline = Field<Timestamp?>("deadline", "From when the wait raises the alert WaitOverdue.")
        public let unblockedBy = Field<String>("unblockedBy", "What would end the wait.", .length(0...65_536))
        public let author = Field<String>("by", "The controller that recorded the wait.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(reason: WaitReason, message: String, on: String = "", since: Timestamp? = nil, unblockedBy: String) {
        json = [:]
        self.reason = reason
        self.message = message
        self.on = on
        self.since = since
        self.unblockedBy = unblockedBy
    }

    /// `status.waits`. Corbel writes at most a tenth of what the limits allow.
    public static let statusField = Field<[RecordedWait]>(
        "status.waits", "What the object is waiting for.", .extensible, .omitEmpty, .count(0...5000))
}

extension Resource {
    /// The waits of an EdgeCluster or a ClusterUpdate. Objects of other kinds have none.
    public var waits: [RecordedWait] {
        get { RecordedWait.statusField.value(in: json) }
        set { RecordedWait.statusField.set(newValue, in: &json) }
    }
}
