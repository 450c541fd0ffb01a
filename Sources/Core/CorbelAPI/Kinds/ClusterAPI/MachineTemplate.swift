/// The template from which a MachineDeployment or a MachineSet creates Machines.
public struct MachineTemplate: NestedObject {
    public final class Fields: Sendable {
        public let metadata = Field<TemplateMetadata>(
            "metadata", "The metadata of new machines.", .extensible, .omitEmpty)
        /// Build the value with the accessors of a ``Machine``, and take its `spec`.
        public let spec = Field<JSONValue?>("spec", "The spec of new machines.", .spec(of: Machine.definition))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// The metadata that a template gives to new objects.
public struct TemplateMetadata: NestedObject {
    public final class Fields: Sendable {
        public let labels = Field<[String: String]>("labels", "The labels.", .omitEmpty)
        public let annotations = Field<[String: String]>("annotations", "The annotations.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

extension FieldOption {
    /// The field has the schema of another kind's `spec`.
    static func spec(of kind: ResourceDefinition) -> FieldOption {
        format { kind.schema.properties["spec"] ?? .anyObject($0) }
    }
}
