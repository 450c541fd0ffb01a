import ArgumentParser

/// The location of a hub's objects: `sqlite:DIR` in its data directory, or `etcd://HOST:PORT,HOST:PORT/PREFIX` for
/// a store that several hubs share.
enum StoreAddress: Sendable, Hashable {
    case sqlite(String)
    case etcd(EtcdAddress)

    init(_ text: String) throws {
        if text.hasPrefix("etcd:") {
            self = .etcd(try EtcdAddress(text))
        } else if text.hasPrefix("sqlite:"), text.count > "sqlite:".count {
            self = .sqlite(String(text.dropFirst("sqlite:".count)))
        } else {
            throw ValidationError("must be sqlite:DIR, or etcd://HOST:PORT with commas between several members")
        }
    }
}

/// The members of an etcd cluster, and the prefix of the keys.
struct EtcdAddress: Sendable, Hashable {
    /// `HOST:PORT`, with an IPv6 address in brackets.
    var members: [String]
    /// For example, `/corbel`.
    var prefix: String

    init(_ text: String) throws {
        let rest = text.hasPrefix("etcd://") ? text.dropFirst("etcd://".count) : ""
        members = rest.prefix { $0 != "/" }.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        guard !members.isEmpty, members.allSatisfy(Self.isMember) else {
            throw ValidationError(
                "must be etcd://HOST:PORT, such as etcd://10.0.0.1:2379,10.0.0.2:2379 or etcd://[::1]:2379/berlin")
        }
        let path = rest.drop { $0 != "/" }.split(separator: "/")
        prefix = path.isEmpty ? "/corbel" : "/" + path.joined(separator: "/")
    }

    var text: String { "etcd://\(members.joined(separator: ","))\(prefix)" }

    /// Whether every member is on this machine, so that no request crosses a network.
    var isLocal: Bool {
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
