/// The members of an etcd cluster, and the prefix of the keys.
public struct EtcdAddress: Sendable, Hashable {
    /// `HOST:PORT`, with an IPv6 address in brackets.
    var members: [String]
    /// For example, `/corbel`.
    var prefix: String

    /// Parses `etcd://HOST:PORT,HOST:PORT/PREFIX`, in which the prefix is optional.
    public init?(_ text: String) {
        let location = text.hasPrefix("etcd://") ? text.dropFirst("etcd://".count) : ""
        members = location.prefix { $0 != "/" }.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        guard !members.isEmpty, members.allSatisfy(Self.isMember) else { return nil }
        let path = location.drop { $0 != "/" }.split(separator: "/")
        prefix = path.isEmpty ? "/corbel" : "/" + path.joined(separator: "/")
    }

    public var text: String { "etcd://\(members.joined(separator: ","))\(prefix)" }

    /// Whether every member is on this machine, so that no request crosses a network.
    public var isLocal: Bool {
        members.allSatisfy { member in
            let host = member.prefix(upTo: member.lastIndex(of: ":") ?? member.endIndex)
            return ["localhost", "[::1]"].contains(host) || host.wholeMatch(of: /127\.\d+\.\d+\.\d+/) != nil
        }
    }

    private static func isMember(_ text: String) -> Bool {
        guard let match = text.wholeMatch(of: /([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\]):([0-9]+)/) else { return false }
        return Int(match.2).map { (1...65535).contains($0) } ?? false
    }
}
