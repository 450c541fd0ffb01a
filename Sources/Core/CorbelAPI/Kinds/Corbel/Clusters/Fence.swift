/// Whether a site switches off its dead hosts, so that their pods may start elsewhere: `EdgeCluster.spec.fencing`.
public struct FencingPolicy: NestedObject {
    public final class Fields: Sendable {
        public let isEnabled = Field<Bool>(
            "enabled", "Whether unreachable hosts are fenced. That needs `spec.bmc` in their EdgeHosts.", .omitEmpty)
        public let afterSeconds = Field<Int>(
            "afterSeconds", "How long a node is unreachable before its host is switched off.", ifAbsent: 120,
            .range(10...3600))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// How far the fencing of one host has come.
public struct Fence: NestedObject {
    public final class Fields: Sendable {
        public let host = Field<String>("host", "The name of the host.", .dnsLabel, .required)
        public let machineUID = Field<String>("machineUID", "The UID of its Machine.", .length(0...64))
        public let phase = Field<Phase>("phase", "The current step.", ifAbsent: .awaitingReturn)
        public let isManual = Field<Bool>("manual", "Whether a person has confirmed that the host is off.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The steps, in order.
    public enum Phase: String, CaseIterable, FieldValue {
        case poweringOff = "PoweringOff"
        /// The host is off. Kubernetes deletes its pods and detaches its volumes.
        case evacuating = "Evacuating"
        case poweringOn = "PoweringOn"
        case awaitingReturn = "AwaitingReturn"
    }
}
