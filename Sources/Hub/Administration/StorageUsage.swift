public import CorbelAPI

/// How much space a hub uses. All sizes are in bytes.
public struct StorageUsage: NestedObject {
    public final class Fields: Sendable {
        public let registry = Field<[String: Int64]>("registry", "The size of each tenant's blobs.")
        public let isRegistryInBucket = Field<Bool>(
            "isRegistryInBucket", "Whether the registry is outside the data directory.")
        public let store = Field<Int64?>("store", "The size of the SQLite store. Unset for etcd.")
        public let auditLog = Field<Int64>("auditLog", "The size of the audit log.")
        public let diskFree = Field<Int64>("diskFree", "The free space on the data directory's disk.")
        public let diskSize = Field<Int64>("diskSize", "The size of that disk.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The size of all blobs.
    public var registryTotal: Int64 { self.registry.values.reduce(0, +) }
}
