import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import HubStorage
import ResourceStore
import StoreSQLite
import TestSupport
import Testing

@Suite("The version of a hub's data", .timeLimit(.minutes(4)))
struct DataMigrationTests {
    private struct Interruption: Error {}

    private let files = LinuxFiles()

    /// Does what the start of a later release with these steps would do.
    private func migrate(_ data: String, by steps: [DataMigration.Step]) async throws {
        let store = try SQLiteStore(directory: data)
        defer { try? store.close() }
        var migration = DataMigration(
            of: StorageConfiguration(dataDirectory: data, version: "9.0.0"),
            in: DataDirectory(path: data, files: files, random: SystemRandom(), time: SystemClock())
        ) { _ in }
        migration.steps = steps
        try await migration.run(on: store)
    }

    private func count(_ prefix: StoreKey, in data: String) async throws -> Int {
        let store = try SQLiteStore(directory: data)
        defer { try? store.close() }
        return try await store.count(prefix)
    }

    private func errorOfStart(in data: String) async throws -> String {
        let result = try await ServeProcess.run(in: data) { $0.send(SIGKILL) }
        return String(decoding: result.errorOutput, as: UTF8.self)
    }

    @Test("A later release migrates after one backup, an older hub then refuses, and the backup brings it back")
    func migratesAfterBackup() async throws {
        try await ScratchDirectory.with { directory in
            let data = directory + "/data"
            try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            let namespace: StoreKey = "/default/core/namespaces/"
            let destroy: DataMigration.Step = { store in
                for entry in try await store.list(namespace, at: nil, limit: nil, after: nil).entries {
                    _ = try await store.delete(entry.key, expecting: entry.revision)
                }
            }
            await #expect(throws: Interruption.self) {
                try await migrate(data, by: [destroy, { _ in throw Interruption() }])
            }
            #expect(try await errorOfStart(in: data).contains("has version 3, from Corbel 9.0.0"))

            try await migrate(data, by: [{ _ in Issue.record("a finished step is repeated") }, { _ in }])
            try await migrate(data, by: [{ _ in throw Interruption() }, { _ in throw Interruption() }])
            let backups = try await files.list(data + "/migration-backups")
            #expect(backups.count == 1)
            let backup = "\(data)/migration-backups/\(try #require(backups.first).name)"
            #expect(try await errorOfStart(in: data).contains("restore the backup \(backup)"))

            for suffix in ["", "-wal"] { try await files.remove("\(data)/store.sqlite\(suffix)") }
            let restore = try await SubprocessRunner().run(
                Command(
                    Corbel.path, ["backup", "restore", "--from", backup, "--data-dir", data], timeout: Corbel.timeout))
            #expect(restore.isSuccess, "\(restore.failureReason)")
            #expect(try await count(namespace, in: data) > 0)
            let result = try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            #expect(result.isSuccess, "\(result.failureReason)")
        }
    }

    @Test("Nothing is migrated if the backup fails")
    func needsBackup() async throws {
        try await ScratchDirectory.with { directory in
            let data = directory + "/data"
            try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            try await files.writeDurably(data + "/migration-backups", [], mode: 0o600)
            await #expect(throws: (any Error).self) {
                try await migrate(data, by: [{ _ in Issue.record("it has run") }])
            }
            #expect(try await ServeProcess.run(in: data) { $0.send(SIGTERM) }.isSuccess)
        }
    }
}
