/// Keeps the updates and the free hosts of a project from installing an OS image.
public struct ImageQuarantine: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The image, and why it is quarantined.", .required)
        public let image = Field<String>(
            "spec.image", "The OS image. Only its digest is compared.", .required, .immutable, .length(1...1024),
            .pattern(#"^\S+@sha256:[0-9a-f]{64}$"#, "an image with its digest, as in NAME@sha256:DIGITS"))
        public let reason = Field<String>("spec.reason", "Why the image is quarantined.", .required, .length(1...1024))
        public let isReleased = Field<Bool>(
            "spec.released", "Whether the image may be installed, whatever has failed.", default: false)
    }

    public static let fields = Fields()

    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ImageQuarantine", plural: "imagequarantines",
        shortNames: ["quarantine", "quarantines"], categories: ["corbel"],
        schema: schema(
            "An OS image that must not be installed. The hub creates one after rollbacks at two sites."),
        hasStatus: false,
        columns: [
            .init("Released", field: fields.isReleased), .init("Reason", field: fields.reason), .age,
            .init("Image", field: fields.image),
        ])
}
