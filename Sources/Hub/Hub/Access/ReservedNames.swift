/// Names of users and groups that have a meaning for the hub itself. It issues no tokens or certificates for them,
/// and accepts them from no identity provider.
enum ReservedNames {
    private static let prefixes = ["system:", "corbel:"]
    /// The one reserved group that other users may be in: it gives access to health and metrics.
    private static let monitoring = "system:monitoring"

    static func isReserved(_ name: String) -> Bool { prefixes.contains(where: name.hasPrefix) }

    /// Returns what is wrong with the names of a user and its groups; `nil` if they are allowed.
    static func problem(user: String, groups: [String]) -> String? {
        let names = [user] + groups.filter { $0 != monitoring }
        return names.first { $0.isEmpty || isReserved($0) }.map { name in
            "\"\(name)\" is not a valid user or group name: it must not be empty or start with "
                + prefixes.joined(separator: " or ")
        }
    }
}
