import Administration
import CorbelAPI
import Effects
import HubRegistry
import HubStorage
import PKI
import ResourceClient
import ResourceStore

/// Replaces the hub's CA and revision key in two steps.
/// In between, hosts trust both CAs, and the hub uses the old one.
struct KeyRotationService: Sendable {
    /// Thrown when the hub has to start again, with other keys.
    struct KeysChanged: Error {}

    let keys: ServingKeys
    let store: any ResourceStore
    let client: any ResourceClient
    let directory: DataDirectory
    /// Whether the hub runs on the hosts of its own cluster.
    let isLocal: Bool

    /// Throws ``KeysChanged`` once any hub of the store has taken a step.
    func watch() async throws {
        while true {
            // Meanwhile, the response to the request for the step is sent.
            try await directory.time.sleep(for: .seconds(3))
            let record = try? await KeyRotationRecord(in: store)
            if let record, record.announcements != keys.rotation.announcements { throw KeysChanged() }
        }
    }

    func status() async throws -> KeyRotationStatus { try await status(of: current()) }

    func start() async throws -> KeyRotationStatus {
        guard !isLocal else {
            throw StatusError(.conflict, "a hub on its own cluster's hosts cannot replace its keys; move to a new hub")
        }
        var record = try await current()
        if record.nextCA == nil {
            try record.start(after: keys, now: directory.time.now, random: directory.random)
            try await record.save(in: store)
        }
        return try await status(of: record)
    }

    func finish(abandoning abandoned: [String], requiresBackup: Bool) async throws -> KeyRotationStatus {
        var record = try await current()
        guard let start = record.startTime, let next = record.nextCA else {
            throw StatusError(.conflict, "no rotation has started")
        }
        let awaited = try await status(of: record).awaited
        if let unknown = abandoned.first(where: { !awaited.contains($0) }) {
            let names = awaited.isEmpty ? "nothing" : awaited.abridged
            throw StatusError(.invalid, "cannot abandon \(unknown): the rotation waits for \(names)")
        }
        let remaining = awaited.filter { !abandoned.contains($0) }
        guard remaining.isEmpty else {
            throw StatusError(
                .conflict, "these do not trust the new CA yet: \(remaining.abridged); wait, or abandon them by name")
        }
        if requiresBackup, (try await directory.lastBackup()).map({ $0 < start }) ?? true {
            throw StatusError(
                .conflict,
                "no backup has the new keys, and hosts would not trust a hub that is restored from an earlier one: "
                    + "run `corbel backup create` first")
        }
        try record.finish(after: keys)
        try await record.save(in: store)
        return try KeyRotationStatus(ca: next)
    }

    /// Returns the record, unless this hub has yet to start again with it.
    private func current() async throws -> KeyRotationRecord {
        let record = try await KeyRotationRecord(in: store)
        guard record.current == keys.rotation.current else {
            throw StatusError(.serviceUnavailable, "the hub is switching to its new keys; try again")
        }
        return record
    }

    private func status(of record: KeyRotationRecord) async throws -> KeyRotationStatus {
        var status = try KeyRotationStatus(ca: keys.ca.certificate)
        guard let next = record.nextCA else { return status }
        let fingerprint = try CertificateInfo(pem: next).fingerprint
        let hosts = try await client.list(EdgeHost.self).filter { host in
            // A host that awaits approval cannot follow announcements, and would be stranded too.
            (host.certificateExpiry != nil || host.publicKeyDigest != nil) && !host.isRevoked
                && !host.inventory.hubCAs.contains(fingerprint)
        }
        status.startTime = record.startTime
        status.caBundle += next.text
        status.awaited = Set(hosts.map { "\($0.namespace)/\($0.consumerCluster ?? $0.name)" }).sorted()
        return status
    }
}

extension KeyRotationStatus {
    fileprivate init(ca: PEM) throws {
        self.init(json: [:])
        self.caBundle = ca.text
        self.expires = try CertificateInfo(pem: ca).validity.notAfter
    }
}
