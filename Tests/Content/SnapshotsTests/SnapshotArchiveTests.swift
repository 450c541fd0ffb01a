import CorbelAPI
import Effects
import EffectsLinux
import PKI
import Snapshots
import TestSupport
import Testing

@Suite("The archive of a snapshot, against age and tar")
struct SnapshotArchiveTests {
    private let files = LinuxFiles()

    private static func bytes(_ count: Int) -> [UInt8] { (0..<count).map { UInt8($0 % 251) } }

    private func shell(_ script: String, in directory: String) async throws {
        let result = try await SubprocessRunner().run(Command("sh", ["-ec", script], workingDirectory: directory))
        try #require(result.isSuccess, "\(script): \(String(decoding: result.errorOutput, as: UTF8.self))")
    }

    private func read(_ path: String) async throws -> [UInt8] { try await files.read(path, limit: 4 << 20) }

    @Test("age and Corbel read each other's keys and files", arguments: [0, 1, 65_536, 65_537, 131_072])
    func interoperates(size: Int) async throws {
        try await ScratchDirectory.with { directory in
            let (plain, own) = (Self.bytes(size), AgeIdentity())
            var encryptor = try AgeEncryptor(to: own.recipient)
            let body = try encryptor.update(plain) + encryptor.finish()
            try await files.writeDurably("\(directory)/ours", encryptor.header + body, mode: 0o600)
            try await files.writeDurably("\(directory)/own.key", Array(own.secretText.utf8), mode: 0o600)
            try await shell(
                "age -d -i own.key ours > plain; age-keygen -o key; "
                    + "age -r \(own.recipient) -r $(age-keygen -y key) plain > theirs", in: directory)
            #expect(try await read("\(directory)/plain") == plain)

            let key = String(decoding: try await read("\(directory)/key"), as: UTF8.self)
            var decryptor = AgeDecryptor(.identity(try #require(AgeIdentity(key))))
            let theirs = try await read("\(directory)/theirs")
            // The header arrives in two parts.
            let opened = try decryptor.update(Array(theirs[..<50])) + decryptor.update(Array(theirs[50...]))
            let rest = try decryptor.finish()
            #expect(opened + rest == plain)
        }
    }

    @Test("A key with a wrong character is refused")
    func refusesMistypedKey() {
        let text = AgeIdentity().recipient.description
        #expect(AgeRecipient(text)?.description == text)
        #expect(AgeRecipient(String(text.dropLast()) + (text.hasSuffix("q") ? "p" : "q")) == nil)
    }

    /// Writes the file `archive` for a database of more than one read, and returns its key.
    private func writeArchive(in directory: String, for identity: AgeIdentity) async throws -> [UInt8] {
        var snapshot = EtcdSnapshot(namespace: "default", name: "shop.one")
        snapshot.clusterName = "shop"
        try await files.writeDurably("\(directory)/db", Self.bytes(1_100_001), mode: 0o600)
        return try await SnapshotArchive.write(
            snapshot, database: "\(directory)/db", credentials: ["etcd/ca.key": [1, 2], "empty": []],
            to: "\(directory)/archive", for: identity.recipient, files: files)
    }

    @Test("An archive opens with the private key, with its own key, and with age and tar")
    func opens() async throws {
        try await ScratchDirectory.with { directory in
            let identity = AgeIdentity()
            let fileKey = try await writeArchive(in: directory, for: identity)
            try await files.writeDurably("\(directory)/key", Array(identity.secretText.utf8), mode: 0o600)
            try await shell(
                "mkdir theirs; age -d -i key archive | tar x -C theirs; cmp db theirs/etcd.db", in: directory)
            for key in [AgeKey.identity(identity), .fileKey(fileKey)] {
                let snapshot = try await SnapshotArchive.open(
                    "\(directory)/archive", with: key, into: "\(directory)/ours", files: files)
                #expect(snapshot.clusterName == "shop")
                try await shell("diff -r ours theirs; test -s ours/pki/etcd/ca.key", in: directory)
            }
        }
    }

    @Test(
        "An archive that is damaged, is for another key, or would write outside its directory is refused",
        arguments: [
            ("truncate -s -1 archive", "damaged"),
            // The header has 168 bytes, and the nonce 16: the file ends after a whole chunk.
            ("truncate -s $((184 + 65552)) archive", "damaged"),
            ("printf XXXX | dd of=archive bs=1 seek=70000 conv=notrunc", "damaged"),
            ("age -r $(age-keygen | age-keygen -y) db > archive", "use another key"),
            ("tar cP --transform s,^,../, db | age -r $KEY > archive", "not a file of a snapshot"),
            ("ln -s /etc link; tar c link | age -r $KEY > archive", "not a file of a snapshot"),
            ("tar c db | age -r $KEY > archive", "lacks"),
        ])
    func refuses(damage: String, message: String) async throws {
        try await ScratchDirectory.with { directory in
            let identity = AgeIdentity()
            _ = try await writeArchive(in: directory, for: identity)
            try await shell("KEY=\(identity.recipient); \(damage)", in: directory)
            let error = await #expect(throws: StatusError.self) {
                try await SnapshotArchive.open(
                    "\(directory)/archive", with: .identity(identity), into: "\(directory)/out", files: files)
            }
            #expect(error?.message.contains(message) == true, "\(String(describing: error))")
        }
    }
}
