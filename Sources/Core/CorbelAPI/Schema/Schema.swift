/// The schema of a value: an OpenAPI structural schema, as in Kubernetes' CustomResourceDefinitions.
///
/// One schema value per kind drives validation, defaulting, pruning, OpenAPI, the CustomResourceDefinition, the list
/// keys of server-side apply and `kubectl explain`.
public struct Schema: Sendable, Hashable {
    public enum ValueType: String, Sendable, Hashable {
        case object, array, string, integer, number, boolean
        /// An integer or a string (`x-kubernetes-int-or-string`).
        case intOrString
        /// Any JSON value (`x-kubernetes-preserve-unknown-fields` without a type).
        case any
    }

    /// How server-side apply merges an array (`x-kubernetes-list-type`).
    public enum ListType: Sendable, Hashable {
        case atomic
        case set
        /// Elements are objects, identified by the values of these fields.
        case map(keys: [String])
    }

    public var type: ValueType
    public var description: String
    public var properties: [String: Schema] = [:]
    public var required: Set<String> = []
    public var items: Box?
    /// The schema of the values of a map with arbitrary keys.
    public var additionalProperties: Box?
    public var listType: ListType = .atomic
    /// Whether an object is replaced as a whole by server-side apply (`x-kubernetes-map-type: atomic`).
    public var isAtomicMap = false
    /// Whether fields that the schema does not name are kept.
    public var preservesUnknownFields = false
    /// The keys of a foreign format that Corbel knows but refuses, each with the reason. Pruning keeps them, so that
    /// validation refuses them whatever field validation a client requests.
    public var unsupportedKeys: [String: String] = [:]
    public var allowedValues: [String] = []
    public var pattern: String?
    /// A description of the pattern, for the error message.
    public var patternMeaning: String?
    public var format: String?
    public var minimum: Int?
    public var maximum: Int?
    public var minLength: Int?
    public var maxLength: Int?
    public var minItems: Int?
    public var maxItems: Int?
    public var defaultValue: JSONValue?
    public var isNullable = false
    /// Whether the value may never change once it is set.
    public var isImmutable = false
    /// What an agent needs in order to act on the value.
    public var capability: AgentCapability?

    public init(_ type: ValueType, _ description: String = "") {
        self.type = type
        self.description = description
    }

    /// A reference to a schema, so that schemas can nest.
    public final class Box: Sendable, Hashable {
        public let schema: Schema
        public init(_ schema: Schema) { self.schema = schema }
        public static func == (left: Box, right: Box) -> Bool { left.schema == right.schema }
        public func hash(into hasher: inout Hasher) { hasher.combine(schema) }
    }
}

// Building blocks for definitions.
extension Schema {
    public static func object(
        _ description: String, required: Set<String> = [], _ properties: [String: Schema]
    ) -> Schema {
        var schema = Schema(.object, description)
        schema.properties = properties
        schema.required = required
        return schema
    }

    /// An object with arbitrary keys.
    public static func map(_ description: String, of values: Schema) -> Schema {
        var schema = Schema(.object, description)
        schema.additionalProperties = Box(values)
        return schema
    }

    /// A map of strings, such as labels.
    public static func strings(_ description: String) -> Schema { map(description, of: Schema(.string)) }

    public static func array(_ description: String, of items: Schema, _ listType: ListType = .atomic) -> Schema {
        var schema = Schema(.array, description)
        schema.items = Box(items)
        schema.listType = listType
        return schema
    }

    public static func string(_ description: String, oneOf values: [String] = []) -> Schema {
        var schema = Schema(.string, description)
        schema.allowedValues = values
        return schema
    }

    public static func integer(_ description: String, _ range: ClosedRange<Int>? = nil) -> Schema {
        var schema = Schema(.integer, description)
        schema.minimum = range?.lowerBound
        schema.maximum = range?.upperBound
        return schema
    }

    /// An integer that Go clients decode as `int32`.
    static func int32(_ description: String) -> Schema { integer(description, Int(Int32.min)...Int(Int32.max)) }

    public static func boolean(_ description: String) -> Schema { Schema(.boolean, description) }

    /// A duration in Go's notation, such as `5m` or `1h30m`. It has at most four parts of up to 32 years each.
    public static func duration(_ description: String) -> Schema {
        let fraction = #"(\.[0-9]{1,9})?"#
        return Schema(.string, description).matching(
            "^([0-9]{1,5}\(fraction)h|[0-9]{1,7}\(fraction)m|[0-9]{1,9}\(fraction)m?s){1,4}$",
            "a duration such as 90s, 5m or 1h30m, of less than 100000h"
        ).length(0...100)
    }

    /// A timestamp in RFC 3339.
    public static func time(_ description: String) -> Schema {
        var schema = Schema(.string, description)
        schema.format = "date-time"
        return schema
    }

    static func nullableTime(_ description: String) -> Schema {
        time(description).nullable
    }

    /// A timestamp with microseconds (`metav1.MicroTime`), the only form that Go clients accept.
    static func microTime(_ description: String) -> Schema {
        nullableTime(description).matching(
            #"^[^.]+\.[0-9]{6}(Z|[+-][0-9]{2}:[0-9]{2})$"#,
            "a time with six decimals, such as 2026-01-31T12:00:00.000000Z")
    }

    /// Any value, kept as it is.
    public static func any(_ description: String) -> Schema {
        var schema = Schema(.any, description)
        schema.preservesUnknownFields = true
        return schema
    }

    /// An object with arbitrary fields, of which only the given ones have a schema.
    public static func anyObject(_ description: String, _ properties: [String: Schema] = [:]) -> Schema {
        var schema = object(description, properties)
        schema.preservesUnknownFields = true
        return schema
    }

    public static let conditions = Schema.array(
        "The latest observations of the object's state.",
        of: .object(
            "A condition.", required: ["type", "status", "reason", "lastTransitionTime"],
            [
                "type": .string("The type of the condition in CamelCase."),
                "status": .string("The status of the condition.", oneOf: Condition.Status.allCases.map(\.rawValue)),
                "reason": .string("The reason for the status in CamelCase, for programs."),
                "message": .string("A human-readable message with details."),
                "lastTransitionTime": .time("When the status last changed."),
                "observedGeneration": .integer("The generation that the condition is based on."),
            ]), .map(keys: ["type"])
    ).items(0...100)

    public func matching(_ pattern: String, _ meaning: String) -> Schema {
        var schema = self
        schema.pattern = pattern
        schema.patternMeaning = meaning
        return schema
    }

    public func defaulting(to value: JSONValue) -> Schema {
        var schema = self
        schema.defaultValue = value
        return schema
    }

    public func length(_ range: ClosedRange<Int>) -> Schema {
        var schema = self
        schema.minLength = range.lowerBound
        schema.maxLength = range.upperBound
        return schema
    }

    public func items(_ range: ClosedRange<Int>) -> Schema {
        var schema = self
        schema.minItems = range.lowerBound
        schema.maxItems = range.upperBound
        return schema
    }

    public var immutable: Schema {
        var schema = self
        schema.isImmutable = true
        return schema
    }

    /// The schema of a value that may be null. Unless its schema allows that, Kubernetes drops a field that is null.
    public var nullable: Schema {
        var schema = self
        schema.isNullable = true
        return schema
    }

    public var atomic: Schema {
        var schema = self
        schema.isAtomicMap = true
        return schema
    }

    /// A lower-case RFC 1123 label, like most names in Kubernetes.
    public static func name(_ description: String) -> Schema {
        Schema(.string, description)
            .matching(
                "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$",
                "lower-case letters, digits and '-', starting and ending with a letter or digit"
            )
            .length(1...63)
    }
}
