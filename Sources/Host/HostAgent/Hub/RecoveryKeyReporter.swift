import Components
import CorbelAPI
import Digests
import Effects
import HostStorage
import HubConnection

/// Gives the hub the recovery key of the host's encrypted data. It repeats that, since the hub may be another one, may
/// have been restored, or a user may have deleted the key.
struct RecoveryKeyReporter: Component {
    let name = "recovery key"
    let interval: Duration? = .seconds(86_400)
    let record: StateStore
    let hub: HubLink
    let configuration: AgentConfiguration
    let commands: any CommandRunner

    var inputs: [Input] { [Input(hub.session) { $0.cache.resyncs }, Input(hub.session) { $0.instructions != nil }] }

    func reconcile() async throws {
        guard let key = try await record.recoveryKey() else { return }
        try await hub.upload(recoveryKey: key)
        guard try await record.awaitsRecoveryKeyReceipt() else { return }
        // A hub on the site's own hosts is locked with them, so only a key that somebody has copied from it helps.
        if !configuration.isLocallyManaged, try await record.files.exists(record.path(of: .recoveryKeyReceipt)) {
            let result = try await commands.run(
                Command("/usr/lib/corbel/encrypted-data", ["drop-keys", configuration.dataDirectory]))
            guard result.isSuccess else {
                throw EffectError(.ioError, "cannot remove the used recovery key: \(result.failureReason)")
            }
        }
        try await record.files.writeDurably(
            record.path(of: .recoveryKeyReceipt), StateStore.receipt(of: key), mode: 0o600)
    }
}

extension StateStore {
    fileprivate func recoveryKey() async throws -> String? {
        guard try await files.exists(path(of: .recoveryKey)) else { return nil }
        return String(repairing: try await files.read(path(of: .recoveryKey), limit: 1024)).filter { !$0.isWhitespace }
    }

    fileprivate static func receipt(of key: String) -> [UInt8] {
        Array(SHA256Digest.prefixed(of: Array(key.utf8)).utf8)
    }

    /// Whether the host needs a recovery key at the hub, and has none there. An OS image of 0.1.0 creates none.
    func awaitsRecoveryKeyReceipt() async throws -> Bool {
        guard let key = try await recoveryKey() else { return try await files.exists("/run/corbel-keys") }
        return (try? await files.read(path(of: .recoveryKeyReceipt), limit: 1024)) != Self.receipt(of: key)
    }

    func encryption() async throws -> HostInventory.Encryption {
        guard try await files.exists("/dev/mapper/corbel-data") else { return .off }
        guard try await recoveryKey() != nil else { return .noRecoveryKey }
        return try await awaitsRecoveryKeyReceipt() ? .noRecoveryKey : .tpm
    }
}
