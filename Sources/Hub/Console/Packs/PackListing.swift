import CorbelAPI
import WebUI

/// A pack with all its versions, in a project or in one of its registries.
struct PackListing: Sendable {
    let project: String
    let name: String
    /// The PackRegistry that it comes from.
    let registry: String?
    /// Newest first.
    let versions: [String]
    var displayName: String?
    var summary = ""
    /// `nil` until the hub has imported it.
    var layer: LayerType?

    var title: String { displayName ?? name }
    var path: String { ConsolePath.pack(project, name, version: versions.first ?? "", registry: registry) }

    /// Returns whether a layer can be built from it. A chart does not say whether it provides a network or storage.
    func fits(_ type: LayerType) -> Bool {
        layer == type || registry != nil && (layer == nil || layer == .addon && [.cni, .csi].contains(type))
    }
}
