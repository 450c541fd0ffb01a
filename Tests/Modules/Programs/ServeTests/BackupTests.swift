import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import PKI
import ResourceClient
import ResourceStore
import StoreSQLite
import TestSupport
import Testing

/// `corbel backup` and `corbel backup restore` with a running server.
@Suite("Backup and restore", .timeLimit(.minutes(4)))
struct BackupTests {
    private static let restoredAnnotation = "corbel.dev/restored"
    private static let key = "--recovery-key=data/pki/recovery.key"

    /// Long names, with the sizes at which blocks and chunks end.
    private static let registryFiles = Dictionary(
        uniqueKeysWithValues: [0, 512, 1 << 20, 2_500_001].map {
            ("\(tags)/\(String(repeating: "t", count: 120))\($0)", $0)
        })
    private static let tags = "registry/repositories/unused/app/_tags"

    /// The acknowledged objects: `saved` before the backup started, `before` were requested before it finished, and
    /// `after` later.
    private actor Ledger {
        private(set) var saved: Set<String> = []
        private(set) var before: Set<String> = []
        private(set) var after: Set<String> = []
        private(set) var revision = ""
        private(set) var isBackedUp = false
        private(set) var isStopped = false

        func created(_ name: String, later: Bool) { if later { after.insert(name) } else { before.insert(name) } }
        func backupStarted() { saved = before }
        func backupFinished() { isBackedUp = true }
        func stop(at revision: String) {
            isStopped = true
            self.revision = revision
        }
    }

    @Test("A backup made under load restores every object as it was")
    func restoresBackupMadeUnderLoad() async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup, new) = (directory + "/data", directory + "/backup", directory + "/new")
            let ledger = Ledger()
            try await ServeProcess.run(in: data) { server in
                try await makeCluster(server)
                try await LinuxFiles().makeDirectory("\(data)/\(Self.tags)", mode: 0o700)
                for (name, size) in Self.registryFiles {
                    try await LinuxFiles().writeDurably(
                        "\(data)/\(name)", .init(repeating: 7, count: size), mode: 0o600)
                }
                try await backUpUnderLoad(ledger, server, backup, in: directory)
                server.send(SIGTERM)
            }
            let verified = try await Corbel.run(["backup", "verify", Self.key, backup, "-o", "json"], in: directory)
            #expect(verified.termination == .exited(0), "\(verified.errors)")
            let recorded = String(
                decoding: try await LinuxFiles().read(data + "/last-backup", limit: 64), as: UTF8.self)
            #expect(try JSONValue(parsing: Array(verified.output.utf8))["time"] == .string(String(recorded.dropLast())))
            let restore = ["backup", "restore", Self.key, "--from", backup, "--data-dir", new]
            let restored = try await Corbel.run(restore, in: directory)
            #expect(restored.termination == .exited(0), "\(restored.errors)")
            try await compare(backup, with: new, in: directory)

            let again = try await Corbel.run(restore, in: directory)
            #expect(again.termination == .exited(1) && again.errors.contains("contains a store"), "\(again.errors)")
            let ended = try await ServeProcess.run(in: new) { server in
                try await check(ledger, server)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }

    private func makeCluster(_ server: ServeProcess) async throws {
        let client = try await server.reconcilingClient()
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.spec = [
            "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "masters", "role": "control-plane", "hosts": ["a"]]],
        ]
        _ = try await client.create(cluster, by: "test")
        var update = ClusterUpdate(namespace: "default", name: "edge-2")
        update.spec = ["clusterName": "edge", "fromRevision": "edge-1", "toRevision": "edge-2"]
        _ = try await client.create(update, by: "test")
    }

    /// Runs four writers, and makes a backup while they write. They continue after it.
    private func backUpUnderLoad(
        _ ledger: Ledger, _ server: ServeProcess, _ backup: String, in directory: String
    ) async throws {
        let client = try await server.client()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in 0..<4 {
                group.addTask {
                    var number = 0
                    while await !ledger.isStopped {
                        let name = "w\(writer)-\(number)"
                        let isLater = await ledger.isBackedUp
                        _ = try await client.create(ConfigMap(namespace: "default", name: name), by: "test")
                        await ledger.created(name, later: isLater)
                        number += 1
                    }
                }
            }
            group.addTask {
                _ = try await eventually("objects exist") { await ledger.before.count > 100 ? true : nil }
                await ledger.backupStarted()
                let made = try await Corbel.run(
                    ["backup", "--data-dir", server.dataDirectory, "--to", backup], in: directory)
                #expect(made.termination == .exited(0), "\(made.errors)")
                await ledger.backupFinished()
                _ = try await eventually("writes continue after the backup") {
                    await ledger.after.count > 100 ? true : nil
                }
                try await client.delete(EdgeCluster.key(namespace: "default", name: "edge"))
                let list = try await client.list(ConfigMap.groupKind, ListOptions(namespace: "default"))
                await ledger.stop(at: list.resourceVersion)
            }
            try await group.waitForAll()
        }
    }

    /// Expects every object to be restored byte for byte, except for the annotation and managed fields of objects that
    /// are marked as restored, and the cluster's status, which records the wait for its site.
    private func compare(_ backup: String, with restored: String, in directory: String) async throws {
        let files = LinuxFiles()
        let copy = directory + "/copy"
        try await files.makeDirectory(copy, mode: 0o700)
        let script = #"set -o pipefail; age --decrypt --identity "$0" "$1" | tar --extract --directory "$2""#
        let unpacked = try await SubprocessRunner().run(
            Command("/bin/bash", ["-c", script, directory + "/data/pki/recovery.key", backup, copy]))
        #expect(unpacked.isSuccess, "\(unpacked.failureReason)")
        let old = try await entries(of: copy)
        // A restore also records its own ID.
        let new = try await entries(of: restored).filter { $0.key != "/.backups" }
        #expect(old.count > 100 && old.map(\.key) == new.map(\.key))
        var marked = 0
        for (before, after) in zip(old, new) where before.value != after.value {
            var json = try JSONValue(parsing: after.value)
            var former = try JSONValue(parsing: before.value)
            #expect(json["metadata", "annotations", Self.restoredAnnotation] != nil, "\(before.key) has changed")
            json["metadata", "annotations", Self.restoredAnnotation] = nil
            if json["metadata", "annotations"] == [:] { json["metadata", "annotations"] = nil }
            json["metadata", "managedFields"] = nil
            former["metadata", "managedFields"] = nil
            if before.key.text.contains("/edgeclusters/") {
                #expect(json["status", "waits"]?.arrayValue?.map { $0["reason"] } == ["Restored"])
                (json["status"], former["status"]) = (nil, nil)
            }
            #expect(json == former)
            marked += 1
        }
        #expect(marked == 2)
        for name in ["VERSION", "pki/ca.key", "pki/tokens.key", "pki/revisions.key"] + Self.registryFiles.keys {
            let (one, other) = (
                try await files.read("\(copy)/\(name)", limit: 4 << 20),
                try await files.read("\(restored)/\(name)", limit: 4 << 20)
            )
            #expect(one == other)
            #expect(try await files.entry(at: "\(restored)/\(name)")?.mode == 0o600)
        }
    }

    private func entries(of directory: String) async throws -> [StoreEntry] {
        let store = try SQLiteStore(directory: directory)
        let entries = try await store.list("/").entries
        try store.close()
        return entries
    }

    private func check(_ ledger: Ledger, _ server: ServeProcess) async throws {
        let client = try await server.client()
        let stored = Set(try await client.list(ConfigMap.self, namespace: "default").map(\.name))
        #expect(await ledger.saved.subtracting(stored) == [])
        #expect(await ledger.after.intersection(stored) == [])
        #expect(try await client.find(EdgeCluster.self, namespace: "default", name: "edge")?.isDeleting == false)
        // Clients that have seen the revisions of the lost hub must list again.
        var options = ListOptions(namespace: "default")
        options.resourceVersion = await ledger.revision
        let error = await #expect(throws: StatusError.self) {
            for try await _ in try await client.watch(ConfigMap.groupKind, options) { return }
        }
        #expect(error?.reason == .expired)
        let written = try await client.create(ConfigMap(namespace: "default", name: "later"), by: "test")
        #expect((Int(written.resourceVersion) ?? 0) > (Int(await ledger.revision) ?? .max))
    }

    @Test("A backup that is damaged, or has another key, is refused", arguments: ["cut", "changed", "key"])
    func rejectsDamagedBackup(fault: String) async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup) = (directory + "/data", directory + "/backup")
            try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            let made = try await Corbel.run(["backup", "--data-dir", data, "--to", backup], in: directory)
            #expect(made.termination == .exited(0), "\(made.errors)")
            var bytes = try await LinuxFiles().read(backup, limit: 1 << 28)
            switch fault {
            case "cut": bytes.removeLast()
            case "changed": bytes[bytes.count / 2] ^= 1
            default:
                try await LinuxFiles().writeDurably(
                    data + "/pki/recovery.key", Array(RecoveryKey().text.utf8), mode: 0o600)
            }
            try await LinuxFiles().writeDurably(backup, bytes, mode: 0o600)
            let problem = fault == "key" ? "use another key" : "damaged"
            let new = directory + "/new"
            let restored = try await Corbel.run(
                ["backup", "restore", Self.key, "--from", backup, "--data-dir", new], in: directory)
            #expect(restored.termination == .exited(1) && restored.errors.contains(problem), "\(restored.errors)")
            #expect(try await LinuxFiles().list(new).map(\.name) == ["lock", "restoring"])
            let served = Corbel.CommandOutput(try await ServeProcess.run(in: new) { $0.send(SIGKILL) })
            #expect(
                served.termination == .exited(1) && served.errors.contains("corbel backup restore"), "\(served.errors)")
        }
    }

    @Test("Secrets are unreadable on disk, and return with only the backup and the key, beside an invalid cluster")
    func restoresSecretsAndInvalidObjects() async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup, new) = (directory + "/data", directory + "/backup", directory + "/new")
            let (files, value) = (LinuxFiles(), Base64.encode(Array("a secret value".utf8)))
            try await ServeProcess.run(in: data) { server in
                var secret = Secret(namespace: "default", name: "a")
                secret.encodedData = ["a": value]
                _ = try await server.client().create(secret, by: "test")
                server.send(SIGTERM)
            }
            var cluster = EdgeCluster(namespace: "default", name: "full")
            cluster.annotations["a"] = String(repeating: "x", count: 1_600_000)
            let key: StoreKey = "/default/\(APIGroup.corbel)/edgeclusters/default/full"
            let store = try SQLiteStore(directory: data)
            _ = try await store.put(key, Unstructured(cluster).storedBytes, expecting: .absent)
            try store.close()
            _ = try await Corbel.run(["backup", "--data-dir", data, "--to", backup], in: directory)
            let search = try await SubprocessRunner().run(Command("grep", ["--recursive", value, directory]))
            #expect(search.termination == .exited(1))

            try await files.writeDurably(
                directory + "/key", files.read(data + "/pki/recovery.key", limit: 4096), mode: 0o600)
            try await files.remove(data)
            let restored = try await Corbel.run(
                ["backup", "restore", "--recovery-key=key", "--from", backup, "--data-dir", new], in: directory)
            #expect(restored.termination == .exited(0), "\(restored.errors)")
            let ended = try await ServeProcess.run(in: new) { server in
                let client = try await server.client()
                #expect(
                    try await client.find(Secret.self, namespace: "default", name: "a")?.encodedData == ["a": value])
                let found = try await client.find(EdgeCluster.self, namespace: "default", name: "full")
                #expect(found?.annotation(Self.restoredAnnotation) != nil)
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }

    @Test("A restore can revoke a host before the hub serves")
    func revokesHostDuringRestore() async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup, new) = (directory + "/data", directory + "/backup", directory + "/new")
            try await ServeProcess.run(in: data) { server in
                _ = try await server.client().create(EdgeHost(namespace: "default", name: "stolen"), by: "test")
                server.send(SIGTERM)
            }
            _ = try await Corbel.run(["backup", "--data-dir", data, "--to", backup], in: directory)
            let restore = ["backup", "restore", Self.key, "--from", backup, "--data-dir", new, "--revoke"]
            let unknown = try await Corbel.run(restore + ["other/stolen"], in: directory)
            #expect(unknown.termination == .exited(1) && unknown.errors.contains("other/stolen"), "\(unknown.errors)")
            let restored = try await Corbel.run(restore + ["stolen"], in: directory)
            #expect(restored.termination == .exited(0), "\(restored.errors)")
            let hosts = try await entries(of: new).filter { $0.key.text.hasSuffix("/edgehosts/default/stolen") }
            #expect(try hosts.map { try JSONValue(parsing: $0.value)["spec", "revoked"] } == [true])
        }
    }

    @Test("A restored appliance has nothing of its former cluster, even before its controllers run")
    func discardsFormerCluster() async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup, new) = (directory + "/data", directory + "/backup", directory + "/new")
            try await ServeProcess.run(in: data) { server in
                try await makeCluster(server)
                let client = try await server.reconcilingClient()
                var host = EdgeHost(namespace: "default", name: "a")
                host.consumerCluster = "edge"
                _ = try await client.create(host, by: "test")
                var snapshot = EtcdSnapshot(namespace: "default", name: "edge.opening")
                snapshot.spec = ["clusterName": "edge", "trigger": "Request"]
                _ = try await client.create(snapshot, by: "test")
                server.send(SIGTERM)
            }
            _ = try await Corbel.run(["backup", "--data-dir", data, "--to", backup, "--on-host=a"], in: directory)
            let restore = ["backup", "restore", Self.key, "--from", backup, "--data-dir", new, "--without-own-cluster"]
            let restored = try await Corbel.run(restore, in: directory)
            #expect(restored.termination == .exited(0), "\(restored.errors)")
            let keys: [String] = try await entries(of: new).map { $0.key.text }
            for key in ["/edgeclusters/default/edge", "/edgehosts/default/a", "/etcdsnapshots/default/edge.opening"] {
                let left = keys.filter { $0.hasSuffix(key) }
                #expect(left.isEmpty)
            }
        }
    }

    @Test(
        "A restore killed at any moment leaves nothing that can be served, and can be repeated",
        arguments: ["restoring", "pki/ca.key", "VERSION", "store.sqlite.restored"])
    func killedRestoreCanBeRepeated(file: String) async throws {
        try await ScratchDirectory.with { directory in
            let (data, backup, new) = (directory + "/data", directory + "/backup", directory + "/new")
            try await ServeProcess.run(in: data) { $0.send(SIGTERM) }
            _ = try await Corbel.run(["backup", "--data-dir", data, "--to", backup], in: directory)
            let restore = ["backup", "restore", Self.key, "--from", backup, "--data-dir", new]
            async let killed = Corbel.run(restore, in: directory)
            try await kill(at: file, in: new)
            if try await killed.termination == .signalled(SIGKILL),
                try await !LinuxFiles().exists(new + "/store.sqlite")
            {
                let served = Corbel.CommandOutput(try await ServeProcess.run(in: new) { $0.send(SIGKILL) })
                #expect(
                    served.termination == .exited(1) && served.errors.contains("was interrupted"), "\(served.errors)")
                let last = try await Corbel.run(restore, in: directory)
                #expect(last.termination == .exited(0), "\(last.errors)")
            }
            let ended = try await ServeProcess.run(in: new) { $0.send(SIGTERM) }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }

    /// Kills the restore once it has created a file, unless it finishes before.
    private func kill(at file: String, in directory: String) async throws {
        let pid = try await eventually("\(file) exists, or the restore has finished") { () -> Int32? in
            if try await LinuxFiles().exists(directory + "/store.sqlite") { return 0 }
            guard try await LinuxFiles().exists("\(directory)/\(file)") else { return nil }
            return try? await ServeProcess.holder(of: directory)
        }
        if pid > 0 { Glibc.kill(pid, SIGKILL) }
    }
}
