/// The result of checking the objects and container images that a revision adds or changes.
public struct ContentCheck: NestedObject {
    public final class Fields: Sendable {
        public let dryRunObjects = Field<Int>(
            "dryRunObjects", "The number of objects that the site's API server has checked in a dry run.")
        public let offlineObjects = Field<Int>("offlineObjects", "The number of objects that were checked offline.")
        public let findings = Field<[Finding]>("findings", "The problems of the objects and images.")
        public let imageSigners = Field<[String: String]>(
            "imageSigners",
            "The ID of the key that has signed each image file, by its digest. Empty if it is unsigned.",
            .omitEmpty)
        public let packageChanges = Field<[String]>(
            "packageChanges", "The first 100 packages of the images that change, with their versions.", .omitEmpty)
        public let fixedCount = Field<Int?>(
            "fixedCount", "How many known vulnerabilities the change fixes. Absent if an image is not scanned.")
        public let fixedVulnerabilities = Field<[String]>(
            "fixedVulnerabilities", "The 30 most severe of these, each with its severity.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Which vulnerabilities the change fixes, in words; `nil` if it changes no package and fixes none.
    public var fixes: String? {
        let names = self.fixedVulnerabilities
        guard !names.isEmpty || !self.packageChanges.isEmpty else { return nil }
        guard let count = self.fixedCount else { return "unknown, because `corbel scan` has not scanned all images" }
        guard count > 0 else { return "fixes no known one" }
        return "fixes \(names.joined(separator: ", "))"
            + (count > names.count ? " and \(count - names.count) more" : "")
    }

    /// How the objects were checked, such as `objects checked: 3 by a dry run at the site, 1 offline`; `nil` if the
    /// revision changes none.
    public var sentence: String? {
        let ways = [(self.dryRunObjects, "by a dry run at the site"), (self.offlineObjects, "offline")]
        let used = ways.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
        return used.isEmpty ? nil : "objects checked: \(used.joined(separator: ", "))"
    }
}
