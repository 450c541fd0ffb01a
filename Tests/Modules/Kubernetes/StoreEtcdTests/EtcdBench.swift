import CorbelAPI
import Effects
import EffectsLinux
import Logging
import Networking
import ResourceStore
import StoreEtcd
import TestSupport

let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

/// Runs `body` with a directory and two free ports for an etcd process.
func withEtcdPlace(_ body: (_ directory: String, _ port: Int, _ peerPort: Int) async throws -> Void) async throws {
    try await ScratchDirectory.with { directory in
        try await LoopbackPorts.with(2) { ports in try await body(directory, ports[0], ports[1]) }
    }
}

/// Runs `body` with an etcd process, which is stopped afterwards.
func withEtcd(_ body: (EtcdProcess) async throws -> Void) async throws {
    try await withEtcdPlace { directory, port, peerPort in
        let etcd = try await EtcdProcess(directory: directory, port: port, peerPort: peerPort)
        defer { etcd.stop() }
        try await body(etcd)
    }
}

/// Runs `body` with a store whose stream runs meanwhile.
func withStore(
    _ configuration: EtcdStore.Configuration, identity: ClientIdentity = ClientIdentity(),
    _ body: (EtcdStore) async throws -> Void
) async throws {
    let store = try await EtcdStore.connect(configuration, httpClient: TLSHTTPClient(identity), time: SystemClock())
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await store.run(logger: quiet) }
        defer { group.cancelAll() }
        try await body(store)
    }
}
