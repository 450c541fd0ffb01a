public import ContentStore
public import CorbelAPI
import OCI
import Workers
import YAML

/// The charts and packs that a PackRegistry offers. The hub keeps it as the blob `status.catalog`.
public struct PackCatalog: Sendable, Hashable {
    /// The largest catalogue, and the largest index of a Helm repository, in bytes.
    static let sizeLimit = 64 << 20
    private static let entryLimit = 200_000

    /// One version of a chart or a pack.
    public struct Entry: Sendable, Hashable {
        /// The name by which a layer refers to it.
        public var name: String
        public var version: String
        /// The package of a chart in a Helm repository, as the index states it.
        var url: String?
        /// The SHA-256 digest of the package, in hexadecimal digits.
        var digest: String?
    }

    /// The entries by name, with the newest version first.
    public let entries: [Entry]

    init(_ entries: [Entry]) {
        let ranked = entries.map { (entry: $0, version: SemanticVersion($0.version, allowingV: true)) }
        self.entries = ranked.sorted { left, right in
            guard left.entry.name == right.entry.name else { return left.entry.name < right.entry.name }
            guard let first = left.version, let second = right.version else { return left.version != nil }
            return second < first
        }.map(\.entry)
    }

    /// Reads the last catalogue of a registry; `nil` if it has none for its current spec.
    public init?(of registry: PackRegistry, in source: any ContentSource) async throws {
        guard registry.observedGeneration == registry.generation,
            let digest = registry.catalog.flatMap({ Digest($0.digest) })
        else { return nil }
        let bytes = try await source.bytes(ofBlob: digest, in: .content(of: registry.namespace), limit: Self.sizeLimit)
        self.init(json: try JSONValue(parsing: bytes, limits: JSONLimits(bytes: Self.sizeLimit)))
    }

    init(json: JSONValue) {
        entries = (json.arrayValue ?? []).map { entry in
            Entry(
                name: entry["name"]?.stringValue ?? "", version: entry["version"]?.stringValue ?? "",
                url: entry["url"]?.stringValue, digest: entry["digest"]?.stringValue)
        }
    }

    var encoded: [UInt8] { json.encoded }

    private var json: JSONValue {
        let objects = entries.map { (entry: Entry) -> JSONValue in
            var json: JSONValue = ["name": .string(entry.name), "version": .string(entry.version)]
            json["url"] = entry.url.map { .string($0) }
            json["digest"] = entry.digest.map { .string($0) }
            return json
        }
        return .array(objects)
    }

    func entry(for reference: PackReference) -> Entry? {
        entries.first { $0.name == reference.name && $0.version == reference.version }
    }
}

extension PackCatalog {
    /// Makes the catalogue of the charts `names`, or of all, from an index. Source: Helm's "Chart Repository Guide".
    static let indexing = WorkerJob("reading the index of the Helm repository") { input in
        let (url, names) = (input.json["url"]?.stringValue ?? "", Set(input.json["names"]?.stringList ?? []))
        let limits = YAMLLimits(bytes: sizeLimit, values: 4_000_000)
        let index = try? JSONValue(yaml: String(repairing: input.blob), limits: limits, isStrict: false)
        guard let charts = index?["entries"]?.objectValue else {
            throw StatusError(.invalid, "\(url)/index.yaml is not the index of a Helm repository; check spec.url")
        }
        let entries = charts.flatMap { (chart: JSONObject.Element) -> [Entry] in
            let name = chart.key.dnsLabel
            guard names.isEmpty || names.contains(name) else { return [] }
            return (chart.value.arrayValue ?? []).compactMap { (entry: JSONValue) -> Entry? in
                guard let version = entry["version"], let package = entry["urls"]?.stringList?.first else { return nil }
                return Entry(
                    name: name, version: version.stringValue ?? version.encodedText, url: package,
                    digest: entry["digest"]?.stringValue)
            }
        }
        try check(count: entries.count)
        return WorkerMessage(PackCatalog(entries).json)
    }

    /// Throws `invalid` if a catalogue cannot have that many entries.
    static func check(count: Int) throws {
        guard count > entryLimit else { return }
        throw StatusError(
            .invalid, "the registry has more than \(entryLimit) versions: select fewer in spec.repositories")
    }
}
