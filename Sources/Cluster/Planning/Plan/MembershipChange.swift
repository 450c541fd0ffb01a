import CorbelAPI

/// A host that joins or leaves a cluster because its pools change.
public struct MembershipChange: Sendable, Hashable {
    public var pool: String
    public var host: String
    public var joins: Bool

    /// Returns the joining hosts, then the leaving hosts, each in the order of the pools.
    static func changes(from old: [HostPool], to new: [HostPool]) -> [MembershipChange] {
        let before = members(old)
        let after = members(new)
        let joining = after.filter { !before.contains($0) }.map {
            MembershipChange(pool: $0.pool, host: $0.host, joins: true)
        }
        let leaving = before.filter { !after.contains($0) }.map {
            MembershipChange(pool: $0.pool, host: $0.host, joins: false)
        }
        return joining + leaving
    }

    /// Pairs each host that leaves with one that joins the same pool, as far as there are any.
    static func successors(in changes: [MembershipChange]) -> [String: String] {
        var joining = changes.filter(\.joins)
        var pairs: [String: String] = [:]
        for change in changes where !change.joins {
            guard let index = joining.firstIndex(where: { $0.pool == change.pool }) else { continue }
            pairs[change.host] = joining.remove(at: index).host
        }
        return pairs
    }

    private struct Member: Hashable {
        var pool: String
        var host: String
    }

    private static func members(_ pools: [HostPool]) -> [Member] {
        pools.flatMap { pool in pool.activeHosts.map { Member(pool: pool.name, host: $0) } }
    }

    var json: JSONValue { ["pool": .string(pool), "host": .string(host), "change": joins ? "Joins" : "Leaves"] }

    var line: String { "    \(joins ? "+" : "-") \(host) \(joins ? "joins" : "leaves") pool \(pool)" }
}
