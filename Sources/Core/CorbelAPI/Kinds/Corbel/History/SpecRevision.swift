/// A text that a profile has had, or that a cluster's own values have had, and who wrote it.
///
/// Like Kubernetes' ControllerRevision, it is named after its content, and is deleted with its owner. A revert reads it
/// to find out what has changed since a ``ClusterRevision``.
public struct SpecRevision: TypedResource, JSONView {
    public final class Fields: Sendable {
        public let data = Field<JSONValue>(
            "data", "The `spec` of a ClusterProfile, or the parts of a cluster's that no ClusterRevision records.",
            ifAbsent: [:], .anyObject)
        public let edits = Field<[Edit]>(
            "edits", "The latest edits that have led to this text, oldest first.", .count(0...SpecRevision.limit))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "SpecRevision", plural: "specrevisions",
        schema: schema("An earlier or the current text of a profile, or of a cluster's own values. The hub writes it."),
        hasStatus: false, columns: [.age])

    /// How many texts of one object are kept.
    public static let limit = 30
    /// The label with the UID of the profile or the cluster.
    public static let ownerLabel = "corbel.dev/owner-uid"

    public struct Edit: NestedObject {
        public final class Fields: Sendable {
            public let generation = Field<Int>("generation", "The generation of the object after the edit.")
            public let author = Field<String?>("author", "The user who made the edit, if that is known.")
            public let time = Field<Timestamp?>("time", "When the edit was made.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }
}

/// Who has last changed what an object contributes to revisions, and when. The hub keeps it in an annotation.
public struct LastChange: Sendable, Hashable {
    public static let annotation = "corbel.dev/last-change"

    public let author: String
    public let time: Timestamp

    public init(by author: String, at time: Timestamp) {
        self.author = author
        self.time = time
    }
}

extension Resource {
    public var lastChange: LastChange? {
        get {
            let parts = annotation(LastChange.annotation)?.split(separator: " ", maxSplits: 1) ?? []
            guard parts.count == 2, let time = Timestamp(rfc3339: String(parts[0])) else { return nil }
            return LastChange(by: String(parts[1]), at: time)
        }
        set { annotations[LastChange.annotation] = newValue.map { "\($0.time.rfc3339Micro) \($0.author)" } }
    }
}
