public import ContentStore
public import CorbelAPI
public import OCI
import YAML

/// A Pack with the content of its blobs, before either is stored.
public struct PackDraft: Sendable {
    /// How many bytes of manifests a Pack holds itself. The others become blobs.
    private static let inlineLimit = 256 << 10

    /// The Pack, without a namespace.
    public internal(set) var pack: Pack
    /// What the source has that the Pack lacks, and other warnings; one sentence each.
    public internal(set) var warnings: [String] = []
    private(set) var blobs: [(descriptor: Descriptor, bytes: [UInt8])] = []

    init(name: String, version: String) {
        pack = Pack(name: Pack.objectName(name, version))
        pack.packName = name
        pack.version = version
        pack.layer = .addon
    }

    /// Creates the pack of a chart. The chart's default values stay in the chart, and it is installed in the namespace
    /// of its name.
    public init(chart: Chart) {
        self.init(name: chart.name.dnsLabel, version: chart.version)
        pack.summary = chart.metadata["description"]?.stringValue
        add(chart, named: chart.name, in: .charts)
        setNamespace(chart.name.dnsLabel)
    }

    /// Replaces what the source says; `nil` keeps it.
    public mutating func override(name: String?, version: String?, layer: LayerType?) {
        pack.packName = name ?? pack.packName
        pack.version = version ?? pack.version
        pack.layer = layer ?? pack.layer
        pack.name = Pack.objectName(pack.packName, pack.version)
    }

    /// Declares that the pack is a FIPS build.
    public mutating func markAsFIPS() { pack.isFIPS = true }

    /// Sets the default of `pack.namespace`. Returns `false`, and changes nothing, if the pack has other values.
    @discardableResult
    public mutating func setNamespace(_ namespace: String) -> Bool {
        guard pack.values.isEmpty || pack.values.wholeMatch(of: /pack:\n  namespace: \S+\n/) != nil else {
            return false
        }
        let values: JSONValue = ["pack": ["namespace": .string(namespace)]]
        pack.values = values.yamlText
        return true
    }

    mutating func add(_ chart: Chart, named name: String, in section: PackChart.Section) {
        var entry = PackChart()
        entry.name = name
        entry.version = section == .charts ? chart.version : nil
        entry.archive = addBlob(chart.bytes, as: .helmChart)
        entry.section = section
        entry.valueKeys = chart.valueKeys
        entry.inputs = chart.inputs
        pack.charts.append(entry)
    }

    mutating func add(manifest text: String, named name: String) {
        var manifest = ManifestText()
        manifest.name = name
        if pack.manifests.reduce(text.utf8.count, { $0 + $1.content.utf8.count }) <= Self.inlineLimit {
            manifest.content = text
        } else {
            manifest.blob = addBlob(Array(text.utf8), as: .packManifest)
        }
        pack.manifests.append(manifest)
    }

    @discardableResult
    mutating func addBlob(_ bytes: [UInt8], as type: MediaType) -> BlobReference {
        let descriptor = Descriptor(mediaType: type, of: bytes)
        blobs.append((descriptor, bytes))
        return BlobReference(digest: descriptor.digest.description, size: bytes.count)
    }

    /// Stores the blobs that the Pack refers to.
    public func storeBlobs(in store: any ContentStore, project: String) async throws {
        for blob in blobs {
            try await store.writeBlob(blob.bytes, as: blob.descriptor.mediaType, in: .content(of: project))
        }
    }

    /// Stores the pack as the artifact `PROJECT/packs/NAME:VERSION`, and returns the artifact's digest.
    ///
    /// - Throws: `invalid` if the name or the version cannot be part of such a reference.
    public func push(to store: any ContentStore, project: String) async throws -> Digest {
        guard let repository = Repository("\(project)/packs/\(pack.packName)"),
            let tag = ManifestReference(version: pack.version)
        else {
            throw StatusError(
                .invalid, "spec.version: \"\(pack.version)\" may have only letters, digits, '.', '-', '_' and '+'")
        }
        try await storeBlobs(in: store, project: project)
        let configuration = try await store.writeBlob(pack.json.encoded, as: .pack, in: repository)
        let artifact = try ImageManifest(
            artifactType: .pack, configuration: configuration, layers: blobs.map(\.descriptor))
        try await store.writeManifest(artifact, tag: tag.description, in: repository)
        return artifact.digest
    }
}

extension MediaType {
    static let packManifest = MediaType("application/yaml")
}

extension ManifestReference {
    /// Creates the tag of a version. Tags cannot contain `+`, for which Helm writes `_`.
    init?(version: String) { self.init(version.replacing("+", with: "_")) }
}

extension String {
    /// The text in lower case, with a dash for everything else that a DNS label cannot contain.
    var dnsLabel: String {
        let words = lowercased().split { !($0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-")) }
        let label = words.joined(separator: "-").drop { $0 == "-" }.prefix(63)
        return String(label.reversed().drop { $0 == "-" }.reversed())
    }
}
