public import CorbelAPI
import OCI

/// What a bundle has besides images. It is the configuration of an artifact whose layers are the blobs of the Packs.
public struct BundleContents: Sendable {
    static let mediaType = MediaType("application/vnd.corbel.bundle.v1+json")
    /// The name of the artifact in the bundle's index.
    static let name = "contents"
    /// The file beside `index.json` with the Ed25519 signature of its bytes.
    static let signatureFile = "index.json.sig"
    /// The largest size as JSON, in bytes.
    static let sizeLimit = 16 << 20

    public var packs: [Pack]
    public var profiles: [ClusterProfile]
    /// The platforms for which the bundle has the images of an index, such as `linux/amd64`.
    public var platforms: [String]
    /// The digest of the bundle that this one continues.
    var base: Digest?
    /// The blobs that are left out, because the hub has them from ``base``.
    var omitted: Set<Digest> = []

    public init(packs: [Pack], profiles: [ClusterProfile], platforms: [String]) {
        self.packs = packs
        self.profiles = profiles
        self.platforms = platforms
    }

    /// Objects of other kinds are dropped, so a bundle can never apply them.
    init(json: JSONValue) {
        let objects = (json["objects"]?.arrayValue ?? []).map { Unstructured(json: $0) }
        self.init(
            packs: objects.filter { $0.hasKind(Pack.groupKind) }.map { Pack(json: $0.json) },
            profiles: objects.filter { $0.hasKind(ClusterProfile.groupKind) }.map { ClusterProfile(json: $0.json) },
            platforms: json["platforms"]?.stringList ?? [])
        base = json["base"]?.stringValue.flatMap { Digest($0) }
        omitted = Set((json["omitted"]?.stringList ?? []).compactMap { Digest($0) })
    }

    /// The Packs and the profiles, in the order in which they are applied.
    public var objects: [JSONValue] { packs.map(\.json) + profiles.map(\.json) }

    var json: JSONValue {
        var json: JSONValue = [
            "objects": .array(objects), "platforms": JSONValue(platforms),
            "omitted": JSONValue(omitted.sorted().map(\.description)),
        ]
        json["base"] = base.map { .string($0.description) }
        return json
    }
}
