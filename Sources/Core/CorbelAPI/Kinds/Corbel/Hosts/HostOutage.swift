/// A control-plane host's report that no API server of its site works: `EdgeHost.status.outage`.
public struct HostOutage: NestedObject {
    public final class Fields: Sendable {
        public let since = Field<Timestamp?>(
            "since", "When the agent first found no API server ready, by the host's clock.")
        public let running = Field<HostState?>("running", "What the host runs.")
        public let alarm = Field<DatastoreStatus.Alarm?>("alarm", "The alarm of etcd that causes the outage, if any.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
