/// A kind within an API group. The core group is the empty string.
public struct GroupKind: Sendable, Hashable, Comparable, CustomStringConvertible {
    public var group: String
    public var kind: String

    public init(_ group: String, _ kind: String) {
        self.group = group
        self.kind = kind
    }

    /// Hashes only the kind, for speed: tables are looked up by it constantly, and few groups share the name of a kind.
    public func hash(into hasher: inout Hasher) { hasher.combine(kind) }

    public static func == (left: GroupKind, right: GroupKind) -> Bool {
        left.kind.hasSameBytes(as: right.kind) && left.group.hasSameBytes(as: right.group)
    }

    public var description: String { group.isEmpty ? kind : "\(kind).\(group)" }

    public static func < (left: GroupKind, right: GroupKind) -> Bool {
        (left.group, left.kind) < (right.group, right.kind)
    }
}

/// A resource within an API group, named by the plural, lower-case word in a path.
public struct GroupResource: Sendable, Hashable, Comparable, CustomStringConvertible {
    public var group: String
    public var resource: String

    public init(_ group: String, _ resource: String) {
        self.group = group
        self.resource = resource
    }

    /// The repositories of a project in the hub's registry. Only roles know this resource; it has no objects.
    public static let repositories = GroupResource(APIGroup.corbel, "repositories")

    public var description: String { group.isEmpty ? resource : "\(resource).\(group)" }

    public static func < (left: GroupResource, right: GroupResource) -> Bool {
        (left.group, left.resource) < (right.group, right.resource)
    }
}

/// A version of an API group, as in `apiVersion`.
public struct GroupVersion: Sendable, Hashable, Comparable, CustomStringConvertible {
    public var group: String
    public var version: String

    public init(_ group: String, _ version: String) {
        self.group = group
        self.version = version
    }

    /// Parses `v1` or `apps/v1`.
    public init?(apiVersion: String) {
        guard let slash = apiVersion.utf8.firstIndex(of: UInt8(ascii: "/")) else {
            guard !apiVersion.isEmpty else { return nil }
            self.init("", apiVersion)
            return
        }
        let (group, version) = (apiVersion[..<slash], apiVersion[slash...].dropFirst())
        guard !group.isEmpty, !version.isEmpty, !version.utf8.contains(UInt8(ascii: "/")) else { return nil }
        self.init(String(group), String(version))
    }

    /// Returns the group of an API version such as `apps/v1`; empty for the core group and for an invalid API version.
    public static func group(ofAPIVersion text: String) -> String {
        // Every access to an object's key needs its group. A constant needs no allocation, and equals itself at once.
        for known in APIGroup.frequentVersions where known.apiVersion.hasSameBytes(as: text) { return known.group }
        return GroupVersion(apiVersion: text)?.group ?? ""
    }

    public var description: String { group.isEmpty ? version : "\(group)/\(version)" }

    /// The path below the server's root: `api/v1` or `apis/apps/v1`.
    public var path: String { group.isEmpty ? "api/\(version)" : "apis/\(group)/\(version)" }

    public static func < (left: GroupVersion, right: GroupVersion) -> Bool {
        (left.group, left.version) < (right.group, right.version)
    }
}

/// The identity of an object: its kind, its namespace (empty for cluster-scoped kinds) and its name.
public struct ObjectKey: Sendable, Hashable, Comparable, CustomStringConvertible {
    public var kind: GroupKind
    public var namespace: String
    public var name: String

    public init(_ kind: GroupKind, namespace: String = "", name: String) {
        self.kind = kind
        self.namespace = namespace
        self.name = name
    }

    public var description: String {
        namespace.isEmpty ? "\(kind) \(name)" : "\(kind) \(namespace)/\(name)"
    }

    public static func < (left: ObjectKey, right: ObjectKey) -> Bool {
        (left.kind, left.namespace, left.name) < (right.kind, right.namespace, right.name)
    }
}
