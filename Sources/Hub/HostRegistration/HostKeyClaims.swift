import CorbelAPI
public import ResourceClient
public import ResourceStore

/// Ties each certified key to one EdgeHost of the hub, so that revoking that host locks its machine out.
///
/// A record is named after the digest of a key, and has `NAMESPACE/NAME/UID`. A claim ends with its EdgeHost.
public struct HostKeyClaims: Sendable {
    private let records: PrivateRecords
    private let client: any ResourceClient

    public init(store: any ResourceStore, client: any ResourceClient) {
        records = PrivateRecords(store: store, prefix: "/.host-keys/")
        self.client = client
    }

    /// Returns the key's record, if it has one.
    ///
    /// - Throws: `conflict` if the key belongs to another EdgeHost.
    @discardableResult
    func requireUnclaimed(_ digest: String, for host: EdgeHost) async throws -> PrivateRecords.Record? {
        guard let record = try await records.find(digest) else { return nil }
        guard let owner = try await owner(of: record), owner.key != host.key else { return record }
        let remedy = owner.isRevoked ? "which is revoked; install the machine again" : "so delete that EdgeHost first"
        throw StatusError(.conflict, "this machine is registered as \(owner.namespace)/\(owner.name), \(remedy)")
    }

    /// Of several hosts that claim a key at the same time, at any number of hubs, one succeeds.
    ///
    /// - Throws: `conflict` if the key belongs to another EdgeHost.
    func claim(_ digest: String, for host: EdgeHost) async throws {
        let text = Self.text(of: host)
        while true {
            if let record = try await requireUnclaimed(digest, for: host) {
                if record.text == text { return }
                if try await records.replace(record, with: text) { return }
            } else if try await records.create(text, as: digest) {
                return
            }
        }
    }

    /// Removes the records of deleted hosts and of replaced keys, and adds those of hosts that 0.1.0 or another hub has
    /// certified. If such a key has several names, a revoked one gets it, so that the others cannot renew.
    public func reconcile() async throws {
        for record in try await records.all() {
            let owner = try await owner(of: record)
            if owner == nil || owner?.publicKeyDigest ?? record.name != record.name { try await records.remove(record) }
        }
        let claimed = Set(try await records.all().map(\.name))
        let certified = try await client.list(EdgeHost.self).filter { $0.certificateExpiry != nil }
        for host in certified.filter({ $0.isRevoked }) + certified.filter({ !$0.isRevoked }) {
            guard let digest = host.publicKeyDigest, PairingCode(digest) != nil, !claimed.contains(digest) else {
                continue
            }
            _ = try await records.create(Self.text(of: host), as: digest)
        }
    }

    private static func text(of host: EdgeHost) -> String { "\(host.namespace)/\(host.name)/\(host.uid)" }

    private func owner(of record: PrivateRecords.Record) async throws -> EdgeHost? {
        let parts = record.text.split(separator: "/").map(String.init)
        guard parts.count == 3 else { return nil }
        let host = try await client.find(EdgeHost.self, namespace: parts[0], name: parts[1])
        return host?.uid == parts[2] ? host : nil
    }
}
