/// The name of a tenant, and the names that belong to it.
///
/// The tenant of a namespace, a user or a group follows from its name alone, so the boundary between tenants depends
/// on no stored data, and no name of one tenant can conflict with a name of another.
///
/// | | `default` | `acme` |
/// |---|---|---|
/// | project `berlin` | `berlin` | `acme--berlin` |
/// | system namespace | `corbel-system` | `acme--system` |
/// | user or group `ada` | `ada` | `corbel:tenant:acme:ada` |
public struct TenantName: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The tenant that always exists.
    public static let `default` = TenantName("default")

    private static let separator = "--"
    private static let subjectPrefix = "corbel:tenant:"
    private static let serviceAccountPrefix = "system:serviceaccount:"

    public let rawValue: String

    public init(_ name: String) { rawValue = name }

    /// Creates the tenant of a namespace: of a project, or of a system namespace.
    public init(ofProject namespace: String) {
        self = Self.split(namespace: namespace).map { TenantName($0.tenant) } ?? .default
    }

    /// Creates the tenant of a user, a group, a host or a service account.
    public init(ofUser name: String) {
        if let host = EdgeHost.key(userName: name) {
            self.init(ofProject: host.namespace)
        } else if name.hasPrefix(Self.serviceAccountPrefix) {
            self.init(ofProject: String(name.dropFirst(Self.serviceAccountPrefix.count).prefix { $0 != ":" }))
        } else {
            self = Self.split(subject: name).map { TenantName($0.tenant) } ?? .default
        }
    }

    public var description: String { rawValue }

    public static func < (left: TenantName, right: TenantName) -> Bool { left.rawValue < right.rawValue }

    /// The namespace with the tenant's users, teams and tenant-wide role bindings. It is not a project.
    public var systemNamespace: String { self == .default ? "corbel-system" : namespace(ofProject: "system") }

    /// Returns the namespace of the tenant's project with this short name.
    public func namespace(ofProject name: String) -> String {
        self == .default ? name : rawValue + Self.separator + name
    }

    /// Returns the name under which the tenant's user with this short name authenticates.
    public func userName(_ name: String) -> String {
        self == .default ? name : "\(Self.subjectPrefix)\(rawValue):\(name)"
    }

    /// Returns the full name of the tenant's group with this short name.
    public func groupName(_ name: String) -> String { userName(name) }

    /// Returns the name of a project, a user or a group as its tenant knows it: `berlin` for `acme--berlin`.
    ///
    /// For a user or a group of `default`, whose name may contain `--`, use ``shortName(ofUser:)``.
    public static func shortName(_ name: String) -> String {
        (split(subject: name) ?? split(namespace: name))?.name ?? name
    }

    /// Returns the name of a user or a group as its tenant knows it: `ada` for `corbel:tenant:acme:ada`.
    public static func shortName(ofUser name: String) -> String { split(subject: name)?.name ?? name }

    /// Returns whether a namespace is a project. System namespaces are not, nor is the hub's own `kube-system`, nor
    /// text that no namespace can be named, such as `..`.
    public static func isProject(_ namespace: String) -> Bool {
        let isName = namespace.utf8.allSatisfy { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || byte.isDigit || byte == UInt8(ascii: "-")
        }
        return isName && !namespace.isEmpty && namespace != "kube-system" && !isSystemNamespace(namespace)
    }

    /// Returns whether a namespace is the system namespace of a tenant.
    public static func isSystemNamespace(_ namespace: String) -> Bool {
        namespace == TenantName(ofProject: namespace).systemNamespace
    }

    /// Returns why this is not a valid name of a tenant; `nil` if it is valid. That it is a DNS subdomain is checked
    /// as for every object.
    public var problem: FieldError? {
        guard rawValue.utf8.count > 30 || rawValue.contains(".") || Self.split(namespace: rawValue) != nil else {
            return nil
        }
        return .invalid(
            "metadata.name", .string(rawValue),
            "must be at most 30 lower-case letters, digits and single '-', since the names of projects start with it")
    }

    private static func split(namespace: String) -> (tenant: String, name: String)? {
        let bytes = namespace.utf8
        let dash = UInt8(ascii: "-")
        let pair = zip(bytes.indices, bytes.indices.dropFirst()).first { bytes[$0] == dash && bytes[$1] == dash }
        return pair.map { (String(namespace[..<$0]), String(namespace[bytes.index(after: $1)...])) }
    }

    /// Compares bytes, because a combining character after the colon would hide it from a comparison of characters.
    private static func split(subject: String) -> (tenant: String, name: String)? {
        guard subject.utf8.starts(with: subjectPrefix.utf8) else { return nil }
        let rest = subject.utf8.dropFirst(subjectPrefix.utf8.count)
        let tenant = rest.prefix { $0 != UInt8(ascii: ":") }
        let name = rest.dropFirst(tenant.count + 1)
        return (String(repairing: tenant), String(repairing: name))
    }
}
