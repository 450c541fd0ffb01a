public import CorbelAPI

/// A response that a host has cached, as the host names it when it opens a session: `EdgeCluster/shop-1/1042`.
///
/// The namespace is the host's own. A list has no name, and a missing object and an empty list have no version.
public struct CachedVersion: Sendable, Hashable, LosslessStringConvertible {
    /// The parameter of ``HubMessage/sessionPath``, which is repeated for each response.
    public static let parameter = "cached"
    /// The most responses that one request names.
    public static let limit = 32

    public let kind: GroupKind
    public let name: String
    /// The resourceVersions of the objects, joined by dots.
    private let version: String

    /// - Parameter objects: What the response contains.
    public init(_ kind: GroupKind, name: String, objects: [Unstructured]) {
        self.kind = kind
        self.name = name
        version = objects.map(\.resourceVersion).sorted().joined(separator: ".")
    }

    /// Returns `nil` for another format, and for a kind that is not one of ``HubMessage/reportedKinds``.
    public init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 3, let kind = HubMessage.reportedKinds.first(where: { $0.kind == parts[0] }) else {
            return nil
        }
        (self.kind, name, version) = (kind, String(parts[1]), String(parts[2]))
    }

    public var description: String { "\(kind.kind)/\(name)/\(version)" }
}
