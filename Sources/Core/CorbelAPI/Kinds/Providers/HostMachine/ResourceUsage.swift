/// The usage of a host's resources in per cent: `HostMachine.status.resources`.
public struct ResourceUsage: NestedObject {
    public final class Fields: Sendable {
        public let cpu = Field<Int?>("cpu", "The usage of all processors.", .range(0...100))
        public let memory = Field<Int?>("memory", "The memory in use, without caches.", .range(0...100))
        public let disk = Field<Int?>("disk", "The usage of the disk for persistent data.", .range(0...100))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
