import CorbelAPI
import Effects
import EffectsLinux
import PKI
import ResourceStore
import TestSupport
import Testing

@testable import CLI
@testable import HubStorage

@Suite("Backup rotation", .timeLimit(.minutes(1)))
struct BackupRotationTests {
    private let files = LinuxFiles()
    private let clock = ManualClock()
    private let key = RecoveryKey()

    /// Creates the data directory of a hub with an empty store.
    private func makeHub(_ directory: String) async throws {
        let data = DataDirectory(path: directory, files: files, random: SystemRandom(), time: clock)
        try await data.prepare()
        try await data.save(key)
        _ = try await ServingKeys(in: data, store: MemoryStore())
        try await StoreArchive().resetHistory(storeOf: directory) { _ in }
    }

    private func backUp(
        _ hub: String, to target: String, keeping count: Int? = nil, in directory: String
    ) async throws -> CommandLineRun {
        let rotation = count.map { ["--keep", String($0)] } ?? []
        let words = ["backup", "--data-dir", hub, "--to", target] + rotation
        return try await CommandLineRun(words, in: directory, time: clock)
    }

    private func verify(_ backup: String, in directory: String) async throws -> CommandLineRun {
        let options = ["--recovery-key=ours/pki/recovery.key", "--scratch-dir=\(directory)"]
        return try await CommandLineRun(["backup", "verify", backup] + options, in: directory)
    }

    private func pass(days: Int) { clock.jump(by: .seconds(86_400 * days)) }

    private func backups(in directory: String) async throws -> [String] {
        try await files.list(directory + "/backup").map(\.name)
    }

    @Test("Rotation keeps the hub's newest backups and all unrelated files")
    func keepsNewestAndUnrelatedBackups() async throws {
        try await ScratchDirectory.with { directory in
            for hub in ["ours", "other"] { try await makeHub("\(directory)/\(hub)") }
            let incomplete = "corbel-2026-01-01T00-00-00Z.tar.age"
            try await files.makeDirectory(directory + "/backup", mode: 0o700)
            try await files.writeDurably("\(directory)/backup/\(incomplete)", [], mode: 0o600)
            let others = [
                try await backUp("other", to: "backup", keeping: 1, in: directory),
                try await backUp("ours", to: "backup/before-upgrade", in: directory),
            ]
            for run in others { #expect(run.code == 0, "\(run.progress)") }
            let unrelated = ["before-upgrade", incomplete, "corbel-2027-01-15T08-00-00Z.tar.age"]
            #expect(try await backups(in: directory) == unrelated)

            for _ in 0..<3 {
                pass(days: 1)
                let run = try await backUp("ours", to: "backup", keeping: 2, in: directory)
                #expect(run.code == 0 && run.progress.contains("/\(incomplete): "), "\(run.progress)")
            }
            let latest = ["corbel-2027-01-17T08-00-00Z.tar.age", "corbel-2027-01-18T08-00-00Z.tar.age"]
            #expect(try await backups(in: directory) == unrelated + latest)

            // A clock that was set back makes the new backup look like the oldest.
            pass(days: -10)
            _ = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            let early = "corbel-2027-01-08T08-00-00Z.tar.age"
            #expect(try await backups(in: directory) == (unrelated + [early]).sorted())
            let verified = try await verify("backup/\(early)", in: directory)
            #expect(verified.code == 0, "\(verified.progress)")
        }
    }

    @Test("A backup with a timestamp in the future is removed first")
    func removesFutureDatedBackupFirst() async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            for days in [100, -99, 1] {
                pass(days: days)
                let run = try await backUp("ours", to: "backup", keeping: 2, in: directory)
                #expect(run.code == 0, "\(run.progress)")
            }
            let latest = ["corbel-2027-01-16T08-00-00Z.tar.age", "corbel-2027-01-17T08-00-00Z.tar.age"]
            #expect(try await backups(in: directory) == latest)
        }
    }

    @Test("A backup that fails removes what it has copied, and no older backup")
    func failedBackupRemovesOnlyItself() async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            _ = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            let before = try await backups(in: directory)
            #expect(before.count == 1)
            // The blobs are copied last, from what should be a directory.
            try await files.makeDirectory(directory + "/ours/registry", mode: 0o700)
            try await files.writeDurably(directory + "/ours/registry/blobs", [], mode: 0o600)
            pass(days: 1)
            let run = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            #expect(run.code == 1 && run.progress.contains("ours/registry/blobs"), "\(run.progress)")
            #expect(try await backups(in: directory) == before)
        }
    }

    @Test("Backups of a damaged hub never displace the last good one", arguments: [true, false])
    func keepsLastGoodBackup(isBlobDamaged: Bool) async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            _ = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            if isBlobDamaged {
                try await files.makeDirectory(directory + "/ours/registry/blobs/a", mode: 0o700)
                try await files.writeDurably(directory + "/ours/registry/blobs/a/0bad", [1], mode: 0o600)
            } else {
                try await StoreArchive().resetHistory(storeOf: directory + "/ours") {
                    _ = try await $0.put("/default/core/secrets/a/0bad", [1], expecting: .absent)
                }
            }
            for _ in 0..<2 {
                pass(days: 1)
                let run = try await backUp("ours", to: "backup", keeping: 1, in: directory)
                #expect(run.code == 0 && run.progress.contains("a/0bad"), "\(run.progress)")
            }
            let partial = "corbel-2027-01-17T08-00-00Z-partial.tar.age"
            #expect(try await backups(in: directory) == ["corbel-2027-01-15T08-00-00Z.tar.age", partial])
            let verified = try await verify("backup/\(partial)", in: directory)
            #expect(verified.code == 1 && verified.results.contains("can be restored"), "\(verified)")
            #expect(try await files.list(directory).map(\.name) == ["backup", "ours"])
            #expect(try await backUp("ours", to: "backup/\(partial)", in: directory).progress.contains("exists"))
        }
    }

    @Test("A backup is read through a symbolic link")
    func followsLink() async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            _ = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            let storage = BackupStorage(directory: directory + "/backup", files: files)
            let name = try #require(try await storage.names().first)
            _ = try await SubprocessRunner().run(Command("ln", ["-s", name, directory + "/backup/latest"]))
            let key = try RecoveryKey(
                parsing: await files.read(directory + "/ours/" + RecoveryKey.path, limit: 4096), from: "")
            #expect(try await BackupReader("latest", in: storage, key: key).manifest.time == clock.now)
        }
    }

    @Test("A backup that is marked as damaged does not displace a good one")
    func ignoresDamagedBackup() async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            let storage = BackupStorage(directory: directory + "/backup", files: files)
            for day in 0..<3 {
                _ = try await backUp("ours", to: "backup", keeping: 2, in: directory)
                try await storage.mark(BackupName.at(clock.now), isDamaged: day == 1)
                pass(days: 1)
            }
            let good = ["corbel-2027-01-15T08-00-00Z.tar.age", "corbel-2027-01-17T08-00-00Z.tar.age"]
            #expect(try await storage.names() == good)
        }
    }

    @Test("A restored copy and the original each remove only their own backups")
    func separatesRestoredCopy() async throws {
        try await ScratchDirectory.with { directory in
            try await makeHub(directory + "/ours")
            _ = try await backUp("ours", to: "backup", keeping: 1, in: directory)
            let source = ["--from=backup/\(BackupName.at(clock.now))", "--recovery-key=ours/pki/recovery.key"]
            _ = try await CommandLineRun(["backup", "restore", "--data-dir=copy"] + source, in: directory)
            // Like a second hub of the restored store, this one has nothing else from the restore.
            _ = try await SubprocessRunner().run(
                Command(
                    "sh", ["-ec", "cp -a ours peer; rm peer/store.*; cp copy/store.* peer"], workingDirectory: directory
                ))
            for hub in ["copy", "peer", "copy", "ours"] {
                pass(days: 1)
                let run = try await backUp(hub, to: "backup", keeping: 1, in: directory)
                #expect(run.code == 0, "\(run.progress)")
                #expect(try await backups(in: directory).count == 2)
            }
            // Both have the same schedule, so they back up in the same second.
            pass(days: 1)
            async let ours = backUp("ours", to: "backup", keeping: 1, in: directory)
            async let copy = backUp("copy", to: "backup", keeping: 1, in: directory)
            #expect(try await [ours.code, copy.code] == [0, 0])
            #expect(try await backups(in: directory).count == 2)
        }
    }
}
