/// What a ``Field`` contributes to the schema of its view.
///
/// On its own, it declares a field without an accessor: an object whose members have their own declarations, or a
/// field that Corbel accepts but does not read.
public struct FieldSchema: Sendable {
    public let path: [String]
    var schema: Schema
    var isRequired = false
    var omitsEmpty = false
    var syncDirection: SyncDirection?
    var delivery: Delivery?
    /// The leaf fields below this one that are delivered immediately, as paths with dots.
    var immediateLeaves: [String] = []
    var rolledOutMembers: [String] = []

    init(_ path: String, _ schema: Schema, options: [FieldOption]) {
        self.path = path.split(separator: ".").map { String($0) }
        self.schema = schema
        for option in options { option.apply(&self) }
    }

    /// The last key of the path.
    public var key: String { path.last ?? "" }

    /// Declares a field that Corbel does not read.
    init(_ path: String, schema: Schema, _ options: FieldOption...) { self.init(path, schema, options: options) }

    /// Declares an object whose members have their own declarations.
    init(_ path: String, _ description: String, _ options: FieldOption...) {
        self.init(path, Schema(.object, description), options: options)
    }
}

// The fields that many kinds share. `Resource` has their accessors.
extension FieldSchema {
    public static let conditions = FieldSchema("status.conditions", schema: .conditions)
    static let observedGeneration = FieldSchema(
        "status.observedGeneration", schema: .integer("The latest generation that the controller has observed."))
    static let initialization = FieldSchema(
        "status.initialization", "The milestones of provisioning that have been reached.")
}

/// The direction in which the link between the hub and a site copies a field, once the site owns the cluster.
public enum SyncDirection: Sendable {
    /// The hub writes the field.
    case hubToSite
    /// The site writes the field. The hub accepts it from the site's control-plane hosts.
    case siteToHub
}

/// How a change of a spec field reaches a site. Only `rolledOut` covers all members of an object.
public enum Delivery: Sendable, Hashable {
    /// The change takes the one path: a task on each host, which is validated and rolled back if it fails. For a
    /// cluster, a revision, a plan and an approval come first.
    case rolledOut
    /// The change needs no update.
    case immediate
}
