/// User and group names that are reserved for the hub. It issues no tokens or certificates for them, and does not
/// accept them from an identity provider.
public enum ReservedNames {
    private static let prefixes = ["system:", "corbel:"]
    /// The only reserved group that ordinary users may join. It grants access to health checks and metrics.
    private static let monitoring = "system:monitoring"

    static func isReserved(_ name: String) -> Bool { prefixes.contains(where: name.hasPrefix) }

    /// Returns a validation message for the first empty or reserved name; `nil` if all names are allowed.
    public static func problem(user: String, groups: [String]) -> String? {
        let names = [user] + groups.filter { $0 != monitoring }
        return names.first { $0.isEmpty || isReserved($0) }.map { name in
            "\"\(name)\" is not a valid user or group name: it must not be empty or start with "
                + prefixes.joined(separator: " or ")
        }
    }
}
