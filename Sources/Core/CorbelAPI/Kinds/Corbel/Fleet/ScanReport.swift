/// What `corbel scan` has last found for a project: upstream's releases, and the vulnerabilities of its images.
public struct ScanReport: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The results of the scan.", .required)
        public let releasesTime = Field<Timestamp?>("spec.releasesTime", "When the releases were read from upstream.")
        public let releases = Field<[Series]>("spec.releases", "Upstream's release series.", .count(0...2000))
        public let databaseTime = Field<Timestamp?>("spec.databaseTime", "When the scanner's database was built.")
        public let scanTime = Field<Timestamp?>("spec.scanTime", "When the images were scanned.")
        public let images = Field<[Image]>(
            "spec.images", "The scanned images. Nothing is known about others.", .count(0...ScanReport.imageLimit))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ScanReport", plural: "scanreports",
        schema: schema("The results of `corbel scan`. The hub reads the one named `default`."), hasStatus: false,
        columns: [.init("Scanned", field: fields.scanTime), .init("Database", field: fields.databaseTime), .age])

    /// The name of a project's report.
    public static let objectName = "default"
    /// The most images in a report.
    public static let imageLimit = 1000

    /// A release series of a component, such as Kubernetes 1.36 or Debian 13.
    public struct Series: NestedObject {
        public final class Fields: Sendable {
            public let component = Field<String>("component", "The name of the component.", .length(1...64), .required)
            public let series = Field<String>("series", "The series.", .length(1...32), .required)
            public let latest = Field<String?>("latest", "Its newest release.", .semanticVersion)
            public let endOfLife = Field<String?>(
                "endOfLife", "The last day of its support, if known.",
                .pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}$", "a date such as 2027-06-28"))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The result for one image.
    public struct Image: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The image, as revisions name it.", .length(1...1024), .required)
            public let findings = Field<BlobReference>("findings", "The scanner's output.", .required)
            public let critical = Field<[String]>(
                "critical", "The 32 newest critical vulnerabilities that have a fix.", .count(0...32),
                .each(.length(1...64)), .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
