import CorbelAPI
import Effects
import EffectsLinux
import HostLinux
import HostStateMachine
import TestSupport
import Testing

@Suite("Boot variables in files")
struct GrubBootLoaderTests {
    private let files = LinuxFiles()

    /// - Parameter place: The mount point of a partition, below the test's own directory.
    private func withLoader(
        mountedAt place: String = "/efi", _ body: (String, GrubBootLoader) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            let table = directory + "/mounts"
            let mounts = "/dev/vda2 / ext4 ro 0 0\n/dev/vda1 \(directory)\(place) vfat rw,relatime 0 0\n"
            try await files.writeDurably(table, Array(mounts.utf8), mode: 0o600)
            let path = directory + "/efi/corbel"
            try await body(
                path, GrubBootLoader(directory: path, files: files, devices: LinuxDevices(), mountTable: table))
        }
    }

    private func block(_ sequence: UInt64) -> [UInt8] {
        var variables = BootVariables(committed: .a)
        variables.sequence = sequence
        variables[.b].triesLeft = 3
        return variables.encode()
    }

    @Test("A block that was never written is empty, whether its file exists or not")
    func unwrittenBlockIsEmpty() async throws {
        try await withLoader { path, loader in
            #expect(try await loader.readBlock(0).isEmpty)
            #expect(try await !files.exists(path))
            try await files.makeDirectory(path, mode: 0o700)
            try await files.writeDurably(path + "/boot-1.env", [UInt8](repeating: 0, count: 4096), mode: 0o600)
            #expect(try await loader.readBlock(1).isEmpty)
        }
    }

    @Test("If the partition is not mounted, no block is read or written, and no file is created")
    func failsWithoutPartition() async throws {
        try await withLoader(mountedAt: "/efi-of-another") { path, loader in
            #expect(await effectError { try await loader.readBlock(0) }?.code == .notFound)
            #expect(await effectError { try await loader.writeBlock(0, block(1)) }?.code == .notFound)
            let exists = try await files.exists(path)
            #expect(!exists)
        }
    }

    @Test("A block is written in place, and writing one leaves the other unchanged")
    func writesInPlace() async throws {
        try await withLoader { path, loader in
            try await loader.writeBlock(1, block(1))
            #expect(try await loader.readBlock(0).isEmpty)
            let inode = try await inode(of: path + "/boot-1.env")
            try await loader.writeBlock(0, block(2))
            try await loader.writeBlock(1, block(3))
            #expect(try await loader.readBlock(0) == block(2))
            #expect(try await loader.readBlock(1) == block(3))
            #expect(try await self.inode(of: path + "/boot-1.env") == inode)
        }
    }

    private func inode(of path: String) async throws -> [UInt8] {
        try await SubprocessRunner().run(Command("stat", ["--format=%i", path])).output
    }

    @Test("Anything but a block of boot variables is refused, and the file keeps its content")
    func refusesOtherContent() async throws {
        try await withLoader { _, loader in
            try await loader.writeBlock(0, block(1))
            for bytes in [[], [UInt8](repeating: 1, count: 512), block(2) + [0]] {
                #expect(await effectError { try await loader.writeBlock(0, bytes) }?.code == .invalid)
            }
            #expect(try await loader.readBlock(0) == block(1))
        }
    }

    @Test("A file of the wrong length reads as empty, and the next write replaces it", arguments: [0, 511, 5000])
    func replacesFileOfWrongLength(count: Int) async throws {
        try await withLoader { path, loader in
            try await files.makeDirectory(path, mode: 0o700)
            try await files.writeDurably(path + "/boot-0.env", [UInt8](repeating: 1, count: count), mode: 0o600)
            #expect(try await loader.readBlock(0).isEmpty)
            try await loader.writeBlock(0, block(1))
            #expect(try await loader.readBlock(0) == block(1))
        }
    }

    @Test("A change to any character damages the copy, except to the number of tries")
    func detectsChangedCharacter() async throws {
        try await withLoader { path, loader in
            try await loader.writeBlock(0, block(7))
            let whole = try await files.read(path + "/boot-0.env", limit: 1 << 16)
            let end = try #require(whole.firstIndex(of: UInt8(ascii: "#"), after: 1))
            var readable: [Int] = []
            for index in 0..<end {
                var bytes = whole
                bytes[index] ^= 1
                try await files.writeDurably(path + "/boot-0.env", bytes, mode: 0o600)
                if BootVariables.decode(try await loader.readBlock(0)) != nil { readable.append(index) }
            }
            let text = String(decoding: whole[..<end], as: UTF8.self)
            let tries = text.indices.filter { text[..<$0].hasSuffix("_tries=") }
            #expect(readable == tries.map { text.utf8.distance(from: text.startIndex, to: $0) })
        }
    }
}

extension [UInt8] {
    fileprivate func firstIndex(of byte: UInt8, after index: Int) -> Int? { self[index...].firstIndex(of: byte) }
}
