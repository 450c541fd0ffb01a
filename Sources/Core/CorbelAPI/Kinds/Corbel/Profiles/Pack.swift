/// One version of a layer's content: default values, and manifests that are rendered with them.
public struct Pack: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The content of the pack.", .required, .rolledOut)
        public let packName = Field<String>("spec.name", "The pack's name.", .dnsLabel, .required, .immutable)
        public let displayName = Field<String?>("spec.displayName", "The display name.")
        public let summary = Field<String?>("spec.description", "What the pack is for.")
        public let version = Field<String>(
            "spec.version", "The pack's version.", .length(1...64), .required, .immutable)
        public let layer = Field<LayerType>(
            "spec.layer", "The type of layer that the pack is for.", ifAbsent: .addon, .required)
        public let registry = Field<String?>("spec.registry", "The PackRegistry that the pack comes from.", .dnsLabel)
        public let isFIPS = Field<Bool>(
            "spec.fips", "Whether the pack's publisher declares its programs to be FIPS builds.", .omitEmpty)
        public let isFromPalette = Field<Bool>(
            "spec.fromPalette",
            "Whether the pack was converted from Palette's format. Its namespaces then get the Pod Security level "
                + "that its pods need.", .omitEmpty)
        public let values = Field<String>(
            "spec.values", "The default values as YAML, kept as written.", .length(0...1_000_000))
        public let valuesSchema = Field<JSONValue?>("spec.schema", "A JSON schema of the values.", .anyObject)
        public let manifests = Field<[ManifestText]>(
            "spec.manifests", "Objects that the pack applies; macros are resolved.", .keyed(by: "name"),
            .count(0...128))
        public let charts = Field<[PackChart]>(
            "spec.charts", "The Helm charts that the pack installs.", .count(0...128), .omitEmpty)
        public let presets = Field<[PackPreset]>(
            "spec.presets", "Changes to the values that a layer can select by name.", .keyed(by: "name"),
            .count(0...128), .omitEmpty)
        public let dependencies = Field<[PackDependency]>(
            "spec.dependencies", "Constraints on the other packs of a cluster.", .count(0...128), .omitEmpty)
        public let resources = Field<PackResources?>("spec.resources", "What the pack needs in a cluster at least.")
        public let osRelease = Field<String?>(
            "spec.osRelease", "The Linux distribution in an OS image, such as `debian-12`, for the support matrix.",
            .length(1...64))
        public let kubernetesVersions = Field<[String]>(
            "spec.kubernetesVersions",
            "The versions of Kubernetes that the image of an operating system contains. Clusters can use no others. "
                + "If the list is empty, the Kubernetes layer must name an image. Without it, nothing is checked.",
            .each(.semanticVersion), .set, .count(0...100))
        public let programSchema = Field<String?>(
            "spec.programSchema",
            "The flags, feature gates and configuration fields that the programs of a Kubernetes pack accept, as JSON. "
                + "`corbel image kubernetes` records them, and plans check the layer's values against them.",
            .length(0...300_000))
        public let images = Field<[String]>(
            "spec.images", "Container images that an air-gapped site needs.", .set, .omitEmpty)
        public let includedImages = Field<[String]>(
            "spec.includedImages",
            "Container images that hosts import from the pack's Kubernetes image. Bundles need no other copy of "
                + "those that Kubernetes itself runs.",
            .each(.length(1...720)), .set, .count(0...1000), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Pack", plural: "packs", categories: ["corbel"],
        schema: schema("One version of a pack: the default values and manifests that a layer is built from."),
        hasStatus: false,
        columns: [
            .init("Pack", field: fields.packName),
            .init("Version", field: fields.version),
            .init("Layer", field: fields.layer),
            .init("Manifests", "integer", .count(fields.manifests.path), "The number of manifests."),
            .age,
            .init("Registry", field: fields.registry, wide: true),
        ], selectableFields: [fields.packName.path, fields.version.path, fields.layer.path])

    /// The blobs of the pack's charts and manifests.
    public var blobs: [BlobReference] { self.charts.map(\.archive) + self.manifests.compactMap(\.blob) }

    /// The OS image or the Kubernetes image that the values name by its digest, as a build writes them.
    public var imageFile: String? {
        let words = self.values.split(separator: "\n").map { $0.split(separator: " ") }
        return words.first { $0.count == 2 && $0[0] == "uri:" && $0[1].utf8.contains("@sha256:".utf8) }.map {
            String($0[1])
        }
    }

    /// The version of etcd among the pack's container images.
    public var etcdVersion: SemanticVersion? {
        self.images.compactMap { $0.split(separator: "/").last }.first { $0.hasPrefix("etcd:") }
            .flatMap { SemanticVersion(firstIn: String($0.dropFirst("etcd:".count))) }
    }

    /// Returns the name of a pack's object: the pack's name and version, with invalid characters replaced.
    public static func objectName(_ name: String, _ version: String) -> String {
        let text = "\(name)-\(version)".lowercased()
        return String(text.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "-") ? $0 : "-" })
    }
}

extension [Pack] {
    /// Returns the newest build of a pack's newest release; `nil` if there is none. Pre-releases are left out.
    ///
    /// - Parameter series: The only series to consider, such as `1.33`.
    public func newest(_ name: String, in series: String? = nil) -> Pack? {
        let versions = filter { $0.packName == name }.compactMap { pack in
            SemanticVersion(pack.version, allowingV: true).map { (pack: pack, version: $0) }
        }
        return versions.filter { $0.version.prerelease.isEmpty && (series == nil || $0.version.series == series) }
            .max { $0.version.isOlder(than: $1.version) }?.pack
    }
}
