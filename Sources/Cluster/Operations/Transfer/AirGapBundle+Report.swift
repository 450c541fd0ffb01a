public import Bundles
public import CorbelAPI
import OCI
public import Planning
import Revisions

extension AirGapBundle {
    /// One thing in a bundle, for listings.
    public struct Item: Sendable {
        public let kind: String
        public let name: String
        /// The bytes of its blobs, and how many of them are in the file.
        public let size: Int64
        public let included: Int64
    }

    /// The profiles, packs and images.
    public var items: [Item] {
        contents.profiles.map { item("profile", "\($0.profileName):\($0.version)", []) }
            + contents.packs.map { item("pack", "\($0.packName):\($0.version)", $0.blobDescriptors) }
            + images.map { item($0.kind, $0.name.description, $0.blobs) }
    }

    /// `{digest, since?, platforms, size, included, items: [{kind, name, size, included}]}`, with sizes in bytes.
    public var json: JSONValue {
        let total = item("", "", blobs)
        let rows: [JSONValue] = items.map { item in
            [
                "kind": .string(item.kind), "name": .string(item.name), "size": .integer(item.size),
                "included": .integer(item.included),
            ]
        }
        var json: JSONValue = [
            "digest": .string(digest.description), "platforms": JSONValue(contents.platforms),
            "size": .integer(total.size), "included": .integer(total.included), "items": .array(rows),
        ]
        json["since"] = base.map { .string($0.description) }
        return json
    }

    /// The digest, the size and the base, as lines.
    public var summary: String {
        let total = item("", "", blobs)
        let omitted = ByteCount.text(total.size - total.included)
        return "bundle \(digest): \(ByteCount.text(total.included)) for \(contents.platforms.joined(separator: ", "))\n"
            + (base.map { "leaves out \(omitted), which the hub needs from the bundle \($0)\n" } ?? "")
    }

    /// Returns the Packs and profiles, to apply them.
    public func manifests(file: String) -> [Manifest] {
        contents.objects.enumerated().map { index, json in
            Manifest(object: Unstructured(json: json.portable), file: file, line: 0, position: index + 1)
        }
    }

    private func item(_ kind: String, _ name: String, _ blobs: [Descriptor]) -> Item {
        // The sizes of a bundle that nobody has verified may be anything.
        let sum = { (blobs: [Descriptor]) in blobs.reduce(Int64(0)) { $0 + min($1.size, 1 << 40) } }
        return Item(kind: kind, name: name, size: sum(blobs), included: sum(blobs.filter { !omits($0) }))
    }
}
