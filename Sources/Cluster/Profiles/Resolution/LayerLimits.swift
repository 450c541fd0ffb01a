public import CorbelAPI

/// The limits of the blobs that hold the objects of layers. The resolver and the readers share them, so the hub writes
/// no layer that it cannot read.
public enum LayerLimits {
    /// The maximum size of a blob in bytes. The site's leader keeps the objects in memory.
    public static let size = 64 << 20
    /// The maximum `footprint` of all layers of a revision, in bytes.
    public static let footprint = 160 << 20
    /// Leaves room for the revisions, plans and requests that contain a layer's objects.
    private static let depth = 220

    /// Parses a blob. Throws `invalid` if it is not JSON within the limits.
    public static func content(of blob: [UInt8]) throws(StatusError) -> JSONValue {
        do {
            return try JSONValue(parsing: blob, limits: JSONLimits(depth: depth, bytes: size))
        } catch {
            throw StatusError(.invalid, "the objects and values of the layer exceed a limit, or are not JSON: \(error)")
        }
    }

    /// What to tell the user of a revision whose layers exceed ``footprint``.
    public static let footprintMessage =
        "the objects of all layers take more than \(footprint >> 20) MiB of memory: use fewer or smaller packs"
}
