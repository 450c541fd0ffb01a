import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import ResourceClient
import ResourceStore
import StoreEtcd
import StoreSQLite
import TestSupport
import Testing

/// `corbel hub migrate` with real programs.
@Suite("Migrations between SQLite and etcd", .serialized, .timeLimit(.minutes(5)))
struct MigrateTests {
    /// Enough objects to kill a migration while it copies them.
    private static let objects = 4000

    @Test("Migrations to etcd and back, each killed on the way, preserve every object")
    func interruptedMigrationsPreserveObjects() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let (old, new) = (directory + "/old", directory + "/new")
                let revision = try await makeHub(in: old)
                let before = try await entries(of: old)

                let there = ["hub", "migrate", "--from", "sqlite:\(old)", "--to", etcd.address]
                let store = try await etcd.store()
                for count in [1, 1000, 3000] {
                    try await kill(there, in: directory) { try await store.count("/") >= count }
                }
                try await finish(there, in: directory)
                let moved = try await store.list("/").entries.filter { $0.key != "/.hub" }
                expectSame(before, moved)
                try await expectStartFails(in: old, [], with: "were moved to etcd://")

                let served = try await ServeProcess.run(in: old, options: ["--store", etcd.address]) { server in
                    try await expectLater(server, than: revision)
                    server.send(SIGTERM)
                }
                #expect(served.termination == .exited(0), "\(Corbel.CommandOutput(served).errors)")

                let last = try await store.list("/").entries.filter { $0.key != "/.hub" }
                let key = "--recovery-key=\(old)/pki/recovery.key"
                let (backup, restored) = (directory + "/backup", directory + "/restored")
                try await finish(["backup", "--data-dir", old, "--store", etcd.address, "--to", backup], in: directory)
                try await finish(["backup", "restore", key, "--from", backup, "--data-dir", restored], in: directory)
                // A restore also records its own ID.
                expectSame(last, try await entries(of: restored).filter { $0.key != "/.backups" })

                let back = ["hub", "migrate", key, "--from", etcd.address, "--to", "sqlite:\(new)"]
                for size in [1, 1 << 20, 1 << 20] {
                    try await kill(back, in: directory) {
                        try await LinuxFiles().entry(at: new + "/store.sqlite-wal")?.size ?? 0 >= size
                    }
                }
                try await finish(back, in: directory)
                expectSame(last, try await entries(of: new))
                try await expectStartFails(in: old, ["--store", etcd.address], with: "were moved to sqlite:")
                let ended = try await ServeProcess.run(in: new, options: [key]) { server in
                    try await expectLater(server, than: revision)
                    server.send(SIGTERM)
                }
                #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
            }
        }
    }

    /// The names of the objects that a hub has acknowledged.
    private actor Ledger {
        private(set) var names: Set<String> = []

        func record(_ name: String) { names.insert(name) }
    }

    /// Records whether a task has finished.
    private actor Completion {
        private(set) var isFinished = false

        func track<Value: Sendable>(_ body: @Sendable () async throws -> Value) async rethrows -> Value {
            defer { isFinished = true }
            return try await body()
        }
    }

    @Test("A migration away from a running hub loses no acknowledged write")
    func migrationFencesRunningHub() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let (data, new) = (directory + "/data", directory + "/new")
                let acknowledged = Ledger()
                let ended = try await ServeProcess.run(in: data, options: ["--store", etcd.address]) { server in
                    let client = try await server.client()
                    async let migrated: Void = {
                        _ = try await eventually("a write is acknowledged") { await acknowledged.names.first }
                        try await finish(
                            ["hub", "migrate", server.keyOption, "--from", etcd.address, "--to", "sqlite:\(new)"],
                            in: directory)
                    }()
                    await withTaskGroup { group in
                        for writer in 0..<4 {
                            group.addTask {
                                for number in 0... {
                                    let name = "w\(writer)-\(number)"
                                    let map = ConfigMap(namespace: "default", name: name)
                                    // Stop at the first error, since the server is about to exit.
                                    guard (try? await client.create(map, by: "test")) != nil else { return }
                                    await acknowledged.record(name)
                                }
                            }
                        }
                    }
                    try await migrated
                }
                let result = Corbel.CommandOutput(ended)
                #expect(result.termination == .exited(1) && result.errors.contains("were moved to"), "\(result.errors)")
                let names = Set(try await entries(of: new).map { String($0.key.text.split(separator: "/").last ?? "") })
                let count = await acknowledged.names.count
                let lost = await acknowledged.names.subtracting(names)
                #expect(count > 0 && lost.isEmpty, "\(lost.count) of \(count) writes are lost")
            }
        }
    }

    @Test("A migration into a store with other contents is refused")
    func rejectsNonEmptyTarget() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let (one, two) = (directory + "/one", directory + "/two")
                for path in [one, two] { try await ServeProcess.run(in: path) { $0.send(SIGTERM) } }
                try await finish(["hub", "migrate", "--from", "sqlite:\(one)", "--to", etcd.address], in: directory)
                let arguments = [
                    ["--from", "sqlite:\(two)", "--to", etcd.address],
                    ["--from", etcd.address, "--to", "sqlite:\(two)"],
                ]
                for arguments in arguments {
                    let result = try await Corbel.run(["hub", "migrate"] + arguments, in: directory)
                    #expect(result.termination == .exited(1), "\(result.errors)")
                    #expect(result.errors.contains("contains something else"), "\(result.errors)")
                }
            }
        }
    }

    /// Creates a hub with many objects, and returns the revision of its last write.
    private func makeHub(in path: String) async throws -> String {
        try await ServeProcess.run(in: path) { $0.send(SIGTERM) }
        let store = try SQLiteStore(directory: path)
        defer { try? store.close() }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<Self.objects {
                group.addTask {
                    var map = ConfigMap(namespace: "default", name: "m\(number)")
                    map.data = ["text": String(repeating: "x", count: 1000)]
                    let key: StoreKey = "/default/core/configmaps/default/m\(number)"
                    _ = try await store.put(key, map.json.encoded, expecting: .absent)
                }
            }
            try await group.waitForAll()
        }
        return try await store.currentRevision().resourceVersion
    }

    private func entries(of path: String) async throws -> [StoreEntry] {
        let store = try SQLiteStore(directory: path)
        defer { try? store.close() }
        return try await store.list("/").entries.filter { $0.key != "/.hub" }
    }

    private func expectSame(
        _ before: [StoreEntry], _ after: [StoreEntry], sourceLocation: SourceLocation = #_sourceLocation
    ) {
        #expect(before.count > Self.objects, sourceLocation: sourceLocation)
        let isSame = before.map(\.key) == after.map(\.key) && before.map(\.value) == after.map(\.value)
        #expect(isSame, "\(before.count) objects became \(after.count) others", sourceLocation: sourceLocation)
    }

    /// Expects revisions to continue, and a watch from an old one to expire.
    private func expectLater(_ server: ServeProcess, than revision: String) async throws {
        let client = try await server.client()
        let name = "later-\(SystemRandom().uuid())"
        let written = try await client.create(ConfigMap(namespace: "default", name: name), by: "test")
        #expect(Int(written.resourceVersion) ?? 0 > Int(revision) ?? .max)
        var options = ListOptions(namespace: "default")
        options.resourceVersion = revision
        let error = await #expect(throws: StatusError.self) {
            for try await _ in try await client.watch(ConfigMap.groupKind, options) { return }
        }
        #expect(error?.reason == .expired)
    }

    private func expectStartFails(in path: String, _ options: [String], with text: String) async throws {
        let result = Corbel.CommandOutput(try await ServeProcess.run(in: path, options: options) { $0.send(SIGKILL) })
        #expect(result.termination == .exited(1) && result.errors.contains(text), "\(result.errors)")
    }

    private func finish(_ arguments: [String], in directory: String) async throws {
        let result = try await Corbel.run(arguments, in: directory)
        #expect(result.termination == .exited(0), "\(result.errors)")
    }

    /// Kills a migration once `isDue` returns `true`, unless it finishes before.
    private func kill(
        _ arguments: [String], in directory: String, when isDue: @escaping @Sendable () async throws -> Bool
    ) async throws {
        let completion = Completion()
        async let killed = completion.track { try await Corbel.run(arguments, in: directory) }
        let pid = try await eventually("the migration starts, or has already finished") { () -> Int32?? in
            let found = try await Corbel.processes(naming: "migrate", directory).first
            return if let found { .some(found) } else if await completion.isFinished { .some(nil) } else { nil }
        }
        if let pid {
            _ = try await eventually("it has reached this point, or has finished") { () -> Bool? in
                if await completion.isFinished { return true }
                return try await isDue() ? true : nil
            }
            _ = Glibc.kill(pid, SIGKILL)
        }
        let result = try await killed
        #expect([.signalled(SIGKILL), .exited(0)].contains(result.termination), "\(result.errors)")
    }
}
