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
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// How the objects were checked, such as `objects checked: 3 by a dry run at the site, 1 offline`; `nil` if the
    /// revision changes none.
    public var sentence: String? {
        let ways = [(self.dryRunObjects, "by a dry run at the site"), (self.offlineObjects, "offline")]
        let used = ways.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
        return used.isEmpty ? nil : "objects checked: \(used.joined(separator: ", "))"
    }
}
