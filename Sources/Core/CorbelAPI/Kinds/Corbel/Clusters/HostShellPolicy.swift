/// Whether users may open a root shell on a cluster's hosts through the hub: `EdgeCluster.spec.hostShell`.
public struct HostShellPolicy: NestedObject {
    public final class Fields: Sendable {
        public let isEnabled = Field<Bool>(
            "enabled", "Whether users who may create `edgehosts/shell` get a shell.", .omitEmpty)
        public let timeLimitMinutes = Field<Int>(
            "timeLimitMinutes", "After how many minutes a shell ends.", ifAbsent: 30, .range(1...480))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }
}
