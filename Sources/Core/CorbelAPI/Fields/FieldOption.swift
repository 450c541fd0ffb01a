/// A constraint or a property of a ``Field``. Options are applied in order.
public struct FieldOption: Sendable {
    let apply: @Sendable (inout FieldSchema) -> Void

    private static func schema(_ change: @escaping @Sendable (Schema) -> Schema) -> FieldOption {
        FieldOption { $0.schema = change($0.schema) }
    }

    // MARK: Presence

    static let required = FieldOption { $0.isRequired = true }
    /// Writing the value that an absent field reads as removes the field, like Go's `omitempty`.
    static let omitEmpty = FieldOption { $0.omitsEmpty = true }
    static let immutable = schema { $0.immutable }
    static let nullable = schema { $0.nullable }
    /// For reports that another release may write: unknown fields are kept, unknown enumeration values are accepted,
    /// and no member is required or defaulted. Applies to everything within the field.
    static let extensible = schema { $0.extensible }

    /// See ``Schema/unsupportedKeys``.
    static func refusing(_ keys: [String: String]) -> FieldOption { FieldOption { $0.schema.unsupportedKeys = keys } }

    // MARK: Sync direction

    static let hubToSite = FieldOption { $0.syncDirection = .hubToSite }
    static let siteToHub = FieldOption { $0.syncDirection = .siteToHub }

    // MARK: Delivery

    /// Put it last: it extends the description.
    static let rolledOut = FieldOption {
        $0.delivery = .rolledOut
        $0.schema.description += " A change is rolled out."
    }

    /// For a member of an object whose other members are `immediate`. Put it last: it extends the description.
    static func rolledOut(member: String) -> FieldOption {
        FieldOption {
            $0.rolledOutMembers.append(member)
            $0.schema.description += " A change of `\(member)` is rolled out."
        }
    }

    /// Put it last: it extends the description.
    ///
    /// - Parameters:
    ///   - leaves: For an object or a list of objects, the paths of the leaf fields that `reason` holds for, separated
    ///     by spaces. A new member is not covered until somebody has added it here.
    ///   - reason: Why the change is safe without an update, as the end of a sentence.
    static func immediate(_ leaves: String = "", because reason: String) -> FieldOption {
        FieldOption {
            $0.schema.description += $0.delivery == nil ? " A change needs no update: \(reason)." : " Also, \(reason)."
            $0.delivery = .immediate
            $0.immediateLeaves += leaves.split(separator: " ").map { String($0) }
        }
    }

    /// For a field that agents read, and that those of an earlier release do not know. It must have no default, or
    /// every object would need the capability. Put it last: it extends the description.
    static func needs(_ capability: AgentCapability) -> FieldOption {
        FieldOption {
            $0.schema.capability = capability
            $0.schema.description += " Needs agents with the capability \(capability.rawValue)."
        }
    }

    // MARK: Values

    static func range(_ range: ClosedRange<Int>) -> FieldOption {
        FieldOption {
            $0.schema.minimum = range.lowerBound
            $0.schema.maximum = range.upperBound
        }
    }

    static func length(_ range: ClosedRange<Int>) -> FieldOption { schema { $0.length(range) } }

    static func pattern(_ pattern: String, _ meaning: String) -> FieldOption {
        schema { $0.matching(pattern, meaning) }
    }

    /// Replaces the schema of the value's type with the one that `make` returns for the field's description.
    static func format(_ make: @escaping @Sendable (String) -> Schema) -> FieldOption {
        schema { make($0.description) }
    }

    /// A ``ServerURL`` without credentials.
    static let url = FieldOption { $0.schema.format = "uri" }
    static let dnsLabel = format { .name($0) }
    static let semanticVersion = format { .semanticVersion($0) }
    static let serverEndpoint = format { .serverEndpoint($0) }
    /// An object whose shape users define, such as the values of a layer.
    static let anyObject = format { .anyObject($0) }
    static let sha256Hex = pattern("^[0-9a-f]{64}$", "64 hexadecimal digits")
    /// A counter that can be incremented without overflow.
    static let counter = range(Schema.countRange)

    // MARK: Arrays and maps

    static func count(_ range: ClosedRange<Int>) -> FieldOption { schema { $0.items(range) } }

    /// Server-side apply merges the array as a set.
    static let set = FieldOption { $0.schema.listType = .set }

    /// Server-side apply merges the array's objects by the value of `key`.
    static func keyed(by key: String) -> FieldOption { FieldOption { $0.schema.listType = .map(keys: [key]) } }

    /// Applies `option` to each element of an array, or to each value of a map.
    static func each(_ option: FieldOption) -> FieldOption {
        schema { $0.mappingElements { FieldSchema("", $0, options: [option]).schema } }
    }

    /// The names of a cluster's hosts. The limit exceeds that of the pools, because some hosts may still be leaving.
    static let hostNames = schema { $0.mappingElements { $0.length(0...253) }.items(0...2 * EdgeCluster.hostLimit) }
}

extension Schema {
    /// Returns the schema with `transform` applied to the schema of an array's elements or a map's values.
    func mappingElements(_ transform: (Schema) -> Schema) -> Schema {
        var schema = self
        schema.items = items.map { Box(transform($0.schema)) }
        schema.additionalProperties = additionalProperties.map { Box(transform($0.schema)) }
        return schema
    }

    /// Returns the schema with `transform` applied to the schemas of its elements, values and properties.
    func mappingMembers(_ transform: (Schema) -> Schema) -> Schema {
        var schema = mappingElements(transform)
        // `mapValues` allocates even for an empty dictionary, which would take megabytes for the leaves of all kinds.
        if !properties.isEmpty { schema.properties = properties.mapValues(transform) }
        return schema
    }

    fileprivate var extensible: Schema {
        var schema = mappingMembers { $0.extensible }
        schema.required = []
        // An API server accepts only keys that are required.
        if case .map = listType { schema.listType = .atomic }
        schema.unsupportedKeys = [:]
        schema.defaultValue = nil
        if type == .object, additionalProperties == nil { schema.preservesUnknownFields = true }
        if !allowedValues.isEmpty {
            schema.description += " Known values: \(allowedValues.joined(separator: ", "))."
            schema.allowedValues = []
        }
        return schema
    }
}
