/// A constraint of a pack on the other packs of a cluster.
public struct PackDependency: NestedObject {
    public final class Fields: Sendable {
        public let pack = Field<String>("pack", "The name of the other pack.", .length(1...253), .required)
        public let type = Field<DependencyType>("type", "The type of the constraint.", default: .required)
        public let minVersion = Field<String?>("minVersion", "The lowest version that the constraint covers.")
        public let maxVersion = Field<String?>("maxVersion", "The highest version that the constraint covers.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// What a dependency demands of a cluster.
    public enum DependencyType: String, CaseIterable, FieldValue {
        /// The cluster has the pack in one of the versions.
        case required = "Required"
        /// If the cluster has the pack, then in one of the versions.
        case optional = "Optional"
        /// The cluster does not have the pack in one of the versions.
        case conflicts = "Conflicts"
        /// If the cluster runs another version of the pack until now, then one of these. Plans warn otherwise.
        case upgradesFrom = "UpgradesFrom"
    }
}
