public import CorbelAPI

/// A list of paths that a host keeps across OS upgrades and rollbacks: a layer's `pack.persistentPaths`, or
/// `install.bind_mounts` in a host's user data.
public struct PersistentPaths: Sendable {
    /// The directories of storage products, which every host keeps. The script `persistent-paths` has the same list.
    public static let defaults = ["/etc/iscsi", "/etc/lvm", "/etc/multipath", "/etc/nvme", "/etc/pwx"]
    /// Where a layer's values have the list.
    public static let valuePath = ["pack", "persistentPaths"]

    private static let maximumCount = 64
    private static let maximumLength = 200
    /// What every host keeps anyway, apart from the directories in ``perSlot``; see the script `start-system`.
    private static let alwaysKept =
        defaults + ["/etc/kubernetes", "/etc/systemd/system", "/home", "/mnt", "/opt", "/root", "/srv", "/var"]
    private static let perSlot = ["/opt/cni", "/var/cache", "/var/lib/apt", "/var/lib/dpkg"]
    /// The directories that a persistent path may neither contain nor be in, with the reasons.
    private static let reserved: [(paths: [String], reason: String)] = [
        (["/dev", "/proc", "/run", "/sys", "/tmp", "/var/run", "/var/lock"], "is created anew at each boot"),
        (
            [
                "/bin", "/boot", "/etc/corbel", "/etc/systemd/system", "/lib", "/lib64", "/sbin", "/usr/bin",
                "/usr/lib", "/usr/lib64", "/usr/sbin", "/etc/fstab", "/etc/group",
                "/etc/ld.so.cache", "/etc/os-release", "/etc/passwd", "/etc/shadow", "/etc/systemd/network",
            ], "has to change with the OS image, or a rollback could not repair the host"
        ),
    ]

    /// The valid paths that a host would not keep anyway: sorted, and without a trailing slash.
    public private(set) var paths: [String] = []
    /// An error for each invalid entry.
    public private(set) var errors: [FieldError] = []

    /// - Parameters:
    ///   - list: A list of absolute paths; `nil` or null for none.
    ///   - field: The name of the list in errors.
    public init(_ list: JSONValue?, field: String = valuePath.joined(separator: ".")) {
        guard let list, !list.isNull else { return }
        guard let items = list.arrayValue, items.count <= Self.maximumCount else {
            errors = [.invalid(field, list, "must be a list of up to \(Self.maximumCount) paths")]
            return
        }
        for (index, item) in items.enumerated() {
            guard let path = item.stringValue.flatMap(Self.normalized) else {
                let allowed =
                    "must be an absolute path such as /etc/ceph, of up to \(Self.maximumLength) letters, digits and "
                    + "/._@+-, without . or .. as a component"
                errors.append(.invalid("\(field)[\(index)]", item, allowed))
                continue
            }
            if path.isWithin(Self.alwaysKept), !path.isWithin(Self.perSlot + ["/var/run", "/var/lock"]) { continue }
            if let problem = Self.conflict(of: path) {
                errors.append(.invalid("\(field)[\(index)]", item, problem))
            } else {
                paths.append(path)
            }
        }
        paths = Set(paths).sorted()
    }

    /// The paths in the read-only part of a host. Each needs a directory in the OS image as its mount point.
    public var mountPoints: [String] { paths.filter { !$0.isWithin(["/etc"] + Self.perSlot) } }

    private static func normalized(_ text: String) -> String? {
        guard text.utf8.count <= maximumLength, text.hasPrefix("/"),
            text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "/._@+-".contains($0)) })
        else { return nil }
        let parts = text.split(separator: "/")
        return parts.isEmpty || parts.contains { $0 == "." || $0 == ".." } ? nil : "/" + parts.joined(separator: "/")
    }

    private static func conflict(of path: String) -> String? {
        if ["/usr/libexec", "/usr/share"].contains(path) {
            return "has files that must change with the OS image; name only the product's directory in it"
        }
        for (directories, reason) in reserved {
            guard let directory = directories.first(where: { path.isWithin([$0]) || $0.isWithin([path]) }) else {
                continue
            }
            return "must not overlap \(directory), which \(reason); name only the directories of the product"
        }
        return nil
    }
}

extension String {
    /// Whether this path is one of the directories, or is in one.
    fileprivate func isWithin(_ directories: [String]) -> Bool {
        directories.contains { self == $0 || hasPrefix($0 + "/") }
    }
}
