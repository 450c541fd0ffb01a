/// A Helm chart of a pack.
public struct PackChart: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The chart's name.", .length(1...250), .required)
        public let version = Field<String?>("version", "The chart's version.", .length(1...64))
        public let archive = Field<BlobReference>("archive", "The packaged chart.", .required)
        public let section = Field<Section>(
            "section", "The key of the layer's values below which the chart's values are, under its name.",
            default: .charts)
        public let valueKeys = Field<[String]>(
            "valueKeys",
            "The dotted paths of the values that the chart declares or its templates mention. Plans warn about others.",
            .set, .omitEmpty)
        public let inputs = Field<[Input]>(
            "inputs", "What the chart's templates read besides its values, if that needs further runs of Helm.", .set,
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Something about its cluster that a chart can read.
    public enum Input: String, CaseIterable, FieldValue {
        case lookup
        /// `.Release.IsInstall` or `.Release.IsUpgrade`.
        case isUpgrade = "Release.IsUpgrade"
        case revision = "Release.Revision"
    }

    /// Where a chart's values are in those of its layer.
    public enum Section: String, CaseIterable, FieldValue {
        /// `charts.NAME`.
        case charts
        /// `manifests.NAME`, for a chart that wraps a manifest of a Palette pack, which is a Go template.
        case manifests
    }
}
