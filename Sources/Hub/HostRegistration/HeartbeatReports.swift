import CorbelAPI
import ResourceClient

/// Passes heartbeats from the hubs that share a store to their leader.
///
/// A report is a ConfigMap with the names of hosts, which a hub creates and the leader deletes. So each heartbeat is
/// written and read once, no two hubs update the same object, and their clocks need not agree.
struct HeartbeatReports: Sendable {
    /// The most hosts in one report. With the longest names, they fill half of a ConfigMap.
    static let hostLimit = 4000
    /// The number of names for reports, which limits how many accumulate while no hub leads.
    private static let nameCount: UInt64 = 256
    private static let namePrefix = "corbel-heartbeats"
    private static let namespace = "kube-system"

    let client: any ResourceClient

    /// Reports a heartbeat of each host. Returns `false` if an unread report has the same name.
    func send(_ hosts: [HostIdentity]) async throws -> Bool {
        let text = hosts.map { "\($0.namespace)/\($0.name)" }.joined(separator: " ")
        let number = StableHash.of(text.utf8) % Self.nameCount
        var report = ConfigMap(namespace: Self.namespace, name: "\(Self.namePrefix)-\(number)")
        report.data = ["hosts": text]
        do {
            _ = try await client.create(report, by: "heartbeats")
            return true
        } catch let error as StatusError where error.reason == .alreadyExists {
            return false
        }
    }

    /// Deletes all reports, and returns their hosts.
    func receive() async throws -> [HostIdentity] {
        var hosts: [HostIdentity] = []
        for report in try await client.list(ConfigMap.self, namespace: Self.namespace)
        where report.name.hasPrefix(Self.namePrefix) && !report.isDeleting {
            try await client.delete(report.key)
            for entry in (report.data["hosts"] ?? "").utf8.split(separator: UInt8(ascii: " ")) {
                let parts = entry.split(separator: UInt8(ascii: "/")).map { String(repairing: $0) }
                if parts.count == 2 { hosts.append(HostIdentity(namespace: parts[0], name: parts[1])) }
            }
        }
        return hosts
    }
}
