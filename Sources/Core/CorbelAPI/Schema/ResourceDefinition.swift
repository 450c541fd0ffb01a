/// Everything that the API server and its clients need to know about a kind.
public struct ResourceDefinition: Sendable, Hashable {
    public enum Scope: String, Sendable, Hashable {
        case namespaced = "Namespaced"
        case cluster = "Cluster"
    }

    /// A column of a printed table.
    public struct PrinterColumn: Sendable, Hashable {
        /// The source of a column's value.
        public enum Source: Sendable, Hashable {
            /// A field, by its path. A timestamp in a column of the type `date` is shown as the time since then, which
            /// is computed for display and never stored.
            case field([String])
            /// The status of the condition with this type.
            case condition(ConditionType)
            /// The number of elements or fields.
            case count([String])
            /// Two fields as `2/3`.
            case ratio([String], [String])
            /// A number of seconds, formatted as a duration.
            case seconds([String])
            /// The types of the true conditions and each key of `and` whose field exists, separated by commas;
            /// `otherwise` if there are none.
            case trueConditions(and: [String: [String]], otherwise: String)
            /// Several fields, separated by slashes.
            case joined([[String]])
            /// The names of the subjects of this kind, separated by commas; `namespace/name` if a subject has a
            /// namespace.
            case subjects(String)
            /// The name of the object. If a kind has no such column, one is added in front.
            case name
            /// The object that a reference points to, as `kind/name`.
            case reference([String])
            /// The time since the first of these timestamps that is set.
            case ageOfFirst([[String]])
            /// The first of these fields that is set and not zero.
            case firstOf([[String]], otherwise: JSONValue)
            /// Several texts, separated by commas. Each is the first of its fields that has a value.
            case texts([[[String]]])
            /// The state of an EdgeHost: ``EdgeHost/state``.
            case hostState
            /// The system that is set for an EdgeHost: ``EdgeHost/systemSummary``.
            case hostSystem
            /// The ready hosts of an EdgeCluster out of those that it requests, as `2/3`.
            case readyHosts
            /// The health of an EdgeCluster, in the words of the console.
            case clusterHealth
        }

        public var name: String
        /// OpenAPI's type: `string`, `integer`, `date`, `boolean`.
        public var type: String
        public var source: Source
        /// 0 for columns that are always shown, 1 for those that need `-o wide`.
        public var priority: Int
        public var description: String

        public init(
            _ name: String, _ type: String, _ source: Source, _ description: String = "", wide: Bool = false
        ) {
            self.name = name
            self.type = type
            self.source = source
            priority = wide ? 1 : 0
            self.description = description
        }

        /// Creates a column of strings.
        public init(_ name: String, _ source: Source, _ description: String = "", wide: Bool = false) {
            self.init(name, "string", source, description, wide: wide)
        }

        /// The time since the object was created.
        public static let age = PrinterColumn("Age", "date", .field(["metadata", "creationTimestamp"]))
    }

    /// The paths that `/scale` reads and writes.
    public struct Scale: Sendable, Hashable {
        public var specReplicas: [String]
        public var statusReplicas: [String]
        public var selector: [String]?

        public init(specReplicas: [String], statusReplicas: [String], selector: [String]? = nil) {
            self.specReplicas = specReplicas
            self.statusReplicas = statusReplicas
            self.selector = selector
        }
    }

    public var group: String
    public var version: String
    public var kind: String
    public var plural: String
    public var singular: String
    public var shortNames: [String]
    public var categories: [String]
    public var scope: Scope
    /// The schema of the kind's own fields, usually `spec` and `status`, without `apiVersion`, `kind` and `metadata`,
    /// which every kind has.
    public var schema: Schema {
        get { ownFields.schema }
        set { self = mappingSchema { _ in newValue } }
    }
    /// The schema of a whole object: the kind's own fields, and those that every kind has.
    public var objectSchema: Schema { wholeObject.schema }
    private var ownFields: LazySchema
    private var wholeObject: LazySchema
    public var hasStatus: Bool
    public var scale: Scale?
    public var columns: [PrinterColumn]
    /// Whether the kind is Kubernetes' own. Only for those do clients send protobuf and strategic merge patches.
    public var isBuiltIn: Bool
    /// The fields that a field selector may name, besides `metadata.name` and `metadata.namespace`.
    public var selectableFields: [[String]]
    /// Whether clients can only read the objects, because the server creates them or there are none.
    public var isReadOnly: Bool

    public init(
        group: String, version: String, kind: String, plural: String, shortNames: [String] = [],
        categories: [String] = [], scope: Scope = .namespaced, schema: @autoclosure @escaping @Sendable () -> Schema,
        hasStatus: Bool = true, scale: Scale? = nil, columns: [PrinterColumn] = [], isBuiltIn: Bool = false,
        selectableFields: [[String]] = [], isReadOnly: Bool = false
    ) {
        self.group = group
        self.version = version
        self.kind = kind
        self.plural = plural
        singular = kind.lowercased()
        self.shortNames = shortNames
        self.categories = categories
        self.scope = scope
        ownFields = LazySchema { schema().bounded(textLimit: isBuiltIn ? Schema.documentLimit : Schema.textLimit) }
        wholeObject = LazySchema { [ownFields] in ownFields.schema.withTypeAndMetadata }
        self.hasStatus = hasStatus
        self.scale = scale
        self.columns = columns
        self.isBuiltIn = isBuiltIn
        self.selectableFields = selectableFields
        self.isReadOnly = isReadOnly
    }

    /// Returns the definition with `transform` applied to its ``schema``, which is not built yet.
    func mappingSchema(_ transform: @escaping @Sendable (Schema) -> Schema) -> ResourceDefinition {
        let changed = LazySchema { [ownFields] in transform(ownFields.schema) }
        var definition = self
        definition.ownFields = changed
        definition.wholeObject = LazySchema { changed.schema.withTypeAndMetadata }
        return definition
    }

    public var groupVersion: GroupVersion { GroupVersion(group, version) }
    @inlinable public var groupKind: GroupKind { GroupKind(group, kind) }
    public var groupResource: GroupResource { GroupResource(group, plural) }
    public var isNamespaced: Bool { scope == .namespaced }
    public var listKind: String { kind + "List" }
    /// Whether the server maintains `metadata.generation`. Among Kubernetes' own kinds, only those have it whose
    /// controllers report the generation that they have observed.
    public var hasGeneration: Bool { !isBuiltIn || [APIGroup.apps, APIGroup.policy].contains(group) }
}
