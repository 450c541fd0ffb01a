import Components
import ContentStore
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import OCI
import ResourceClient
import Snapshots

/// Sets the phase of an EtcdSnapshot to `Lost` while the hub's registry lacks its archive.
struct ArchiveChecker: Sendable {
    let registry: any ContentSource
    let client: any ResourceClient
    let time: any TimeSource
    let logger: Logger

    /// Checks all snapshots every five minutes, or about a thousand in that time if there are more, until it is
    /// cancelled.
    func run() async throws {
        var backlog = 0
        try await runPeriodically(to: "check archives", every: .seconds(300), time: time, logger: logger) {
            backlog -= 1000
            if backlog <= 0 { backlog = try await checkAll() }
        }
    }

    /// Returns the number of snapshots.
    @discardableResult
    func checkAll() async throws -> Int {
        var count = 0
        let errors = ObjectErrors(of: "corbel-snapshots", client: client, time: time, logger: logger)
        try await client.forEachObject(of: EtcdSnapshot.groupKind, namespace: nil) { object in
            try await errors.isolating(object, to: "check the archive") { try await check(EtcdSnapshot(object)) }
            count += 1
        }
        return count
    }

    private func check(_ snapshot: EtcdSnapshot) async throws {
        guard [.stored, .lost].contains(snapshot.phase), snapshot.bucket == nil, let blob = snapshot.blob else {
            return
        }
        let size = try await registry.size(ofBlob: blob.digest, in: .content(of: snapshot.namespace))
        var checked = snapshot
        checked.phase = size == blob.size ? .stored : .lost
        if checked != snapshot { _ = try await client.updateStatus(checked, by: "snapshots") }
    }
}
