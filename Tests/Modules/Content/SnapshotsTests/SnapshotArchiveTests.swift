import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import PKI
import TestSupport
import Testing

@testable import Snapshots

@Suite("The archive of a snapshot, against age and tar")
struct SnapshotArchiveTests {
    private static let cluster = SavedCluster(objects: [Unstructured(EdgeCluster(name: "shop"))], layers: [[1], []])

    private let files = LinuxFiles()
    private let format = SnapshotArchive(files: LinuxFiles())

    private static func bytes(_ count: Int) -> [UInt8] { (0..<count).map { UInt8($0 % 251) } }

    private func shell(_ script: String, in directory: String) async throws {
        let result = try await SubprocessRunner().run(Command("sh", ["-ec", script], workingDirectory: directory))
        try #require(result.isSuccess, "\(script): \(String(decoding: result.errorOutput, as: UTF8.self))")
    }

    private func read(_ path: String) async throws -> [UInt8] { try await files.read(path, limit: 8 << 20) }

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
        try await shell("(head -c 100001 /dev/urandom; head -c 5000000 /dev/zero) > db", in: directory)
        return try await format.write(
            snapshot, of: Self.cluster, database: "\(directory)/db",
            credentials: ["etcd/ca.key": [1, 2], "empty": []],
            to: "\(directory)/archive", for: identity.recipient)
    }

    @Test("An archive is compressed, and opens with the private key, with its own key, and with age and tar")
    func opens() async throws {
        try await ScratchDirectory.with { directory in
            let identity = AgeIdentity()
            let fileKey = try await writeArchive(in: directory, for: identity)
            try await files.writeDurably("\(directory)/key", Array(identity.secretText.utf8), mode: 0o600)
            try await shell(
                "mkdir theirs; age -d -i key archive | tar xz -C theirs; cmp db theirs/etcd.db", in: directory)
            #expect(try await read("\(directory)/archive").count < 120_000)
            let saved = try await format.cluster(in: files.stream("\(directory)/archive"), with: .identity(identity))
            #expect(saved == Self.cluster)
            for key in [AgeKey.identity(identity), .fileKey(fileKey)] {
                let snapshot = try await format.open(
                    "\(directory)/archive", with: key, into: "\(directory)/ours"
                ) { _ in }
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
            ("tar cP --transform s,^,../, db > tar", "not a file of a snapshot"),
            ("ln -s /etc link; tar c link > tar", "not a file of a snapshot"),
            ("tar c db > tar", "lacks"),
            ("truncate -s 10G huge; tar c huge | head -c 512 > tar", "more than the allowed"),
            ("tar cz db | age -r $KEY > archive", "packed again"),
        ])
    func refuses(damage: String, message: String) async throws {
        try await ScratchDirectory.with { directory in
            let identity = AgeIdentity()
            _ = try await writeArchive(in: directory, for: identity)
            try await shell("KEY=\(identity.recipient); \(damage)", in: directory)
            if try await files.exists("\(directory)/tar") {
                let blocks = try GzipBlocks.compress(await read("\(directory)/tar"))
                try await files.writeDurably("\(directory)/blocks", blocks, mode: 0o600)
                try await shell("age -r \(identity.recipient) blocks > archive", in: directory)
            }
            let error = await #expect(throws: StatusError.self) {
                try await format.open(
                    "\(directory)/archive", with: .identity(identity), into: "\(directory)/out"
                ) { _ in }
            }
            #expect(error?.message.contains(message) == true, "\(String(describing: error))")
        }
    }

    @Test("A block that expands beyond its limit is refused")
    func refusesBomb() async throws {
        let commands = SubprocessRunner()
        let bomb = try await commands.run(Command("sh", ["-c", "head -c 9000000 /dev/zero | gzip -n"])).output[10...]
        var member = Array(try GzipBlocks.compress([1]).prefix(16))
        member += [UInt8(bomb.count & 0xff), UInt8(bomb.count >> 8), 0, 0]
        member += bomb
        #expect(throws: StatusError.self) { try GzipBlocks.expandFirst(of: &member) }
    }
}
