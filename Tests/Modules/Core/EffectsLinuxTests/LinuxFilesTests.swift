import Effects
import SystemPackage
import TestSupport
import Testing

@testable import EffectsLinux

@Suite("Files")
struct LinuxFilesTests {
    let files = LinuxFiles()

    private func text(_ path: String) async throws -> String {
        String(decoding: try await files.read(path, limit: 1 << 20), as: UTF8.self)
    }

    private func shell(_ script: String) async throws {
        #expect(try await SubprocessRunner().run(Command("sh", ["-ec", script])).isSuccess)
    }

    @Test("Background work runs at a lower priority, which no other work inherits")
    func lowersPriority() async throws {
        // The nice value is the 17th field after the name; see proc_pid_stat(5).
        let niceness: @Sendable () async throws -> Int? = {
            let fields = try await text("/proc/thread-self/stat").split(separator: ")").last?.split(separator: " ")
            return Int(fields?.dropFirst(16).first ?? "")
        }
        let normal = try #require(try await niceness())
        #expect(try await BackgroundPriority.run(niceness) == min(normal + 10, 19))
        #expect(try await niceness() == normal)
    }

    // MARK: - Partial reads and renaming

    @Test(
        "A partial read starts at the offset and stops at the end of the file",
        arguments: [(0, 3, "one"), (2, 5, "e two"), (5, 100, "wo"), (7, 1, ""), (100, 1, ""), (0, 0, "")])
    func readsRange(offset: Int64, count: Int, piece: String) async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably("\(directory)/file", Array("one two".utf8), mode: 0o600)
            let bytes = try await files.read("\(directory)/file", at: offset, count: count)
            #expect(String(decoding: bytes, as: UTF8.self) == piece)
        }
    }

    @Test("Renaming a file replaces the one that had the name")
    func renameReplacesTarget() async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably("\(directory)/new", Array("new".utf8), mode: 0o600)
            try await files.writeDurably("\(directory)/name", Array("old".utf8), mode: 0o600)
            try await files.rename("\(directory)/new", to: "\(directory)/name")
            #expect(try await text("\(directory)/name") == "new")
            #expect(try await files.list(directory).map(\.name) == ["name"])
        }
    }

    @Test("Renaming a missing file, or into another directory, is refused")
    func rejectsInvalidRename() async throws {
        try await ScratchDirectory.with { directory in
            let absent = await effectError { try await files.rename("\(directory)/absent", to: "\(directory)/name") }
            #expect(absent?.code == .notFound)
            try await files.writeDurably("\(directory)/file", [1], mode: 0o600)
            for target in ["\(directory)-elsewhere/file", "name", "\(directory)/.."] {
                let error = await effectError { try await files.rename("\(directory)/file", to: target) }
                #expect(error?.code == .invalid)
            }
            #expect(try await files.exists("\(directory)/file"))
        }
    }

    // MARK: - Writing durably

    @Test(
        "A durable write creates the file with exactly the requested mode, and leaves no other file",
        arguments: [0o600, 0o644, 0o666] as [UInt16])
    func durableWrite(mode: UInt16) async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably("\(directory)/file", Array("one".utf8), mode: mode)
            try await files.writeDurably("\(directory)/file", Array("two".utf8), mode: mode)
            #expect(try await text("\(directory)/file") == "two")
            let entries = try await files.list(directory)
            let modified = try #require(entries.first?.modified)
            #expect(entries == [FileEntry(name: "file", kind: .file, size: 3, mode: mode, modified: modified)])
        }
    }

    @Test("A durable write replaces a symbolic link, not its target")
    func durableWriteReplacesLink() async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably("\(directory)/target", Array("kept".utf8), mode: 0o600)
            try await shell("ln -s target \(directory)/link")
            try await files.writeDurably("\(directory)/link", Array("new".utf8), mode: 0o600)
            #expect(try await text("\(directory)/target") == "kept")
            #expect(try await files.entry(at: "\(directory)/link")?.kind == .file)
        }
    }

    @Test("A durable write onto a directory fails and leaves no temporary file")
    func durableWriteOntoDirectory() async throws {
        try await ScratchDirectory.with { directory in
            try await files.makeDirectory("\(directory)/sub", mode: 0o700)
            let error = await effectError { try await files.writeDurably("\(directory)/sub", [1], mode: 0o600) }
            #expect(error?.code == .alreadyExists)
            #expect(try await files.list(directory).map(\.name) == ["sub"])
        }
    }

    @Test("An error names the path and the reason")
    func errorNamesPath() async throws {
        let error = await effectError { try await files.writeDurably("/nowhere/file", [1], mode: 0o600) }
        #expect(error?.code == .notFound)
        #expect(error?.message.contains("/nowhere/file") == true)
        #expect(error?.message.contains("No such file or directory") == true)
    }

    // MARK: - Writing in place

    @Test("Writing in place keeps the file and the bytes after the written ones")
    func writeInPlace() async throws {
        try await ScratchDirectory.with { directory in
            let path = "\(directory)/env"
            try await files.writeDurably(path, Array("aaaaaa".utf8), mode: 0o600)
            try await shell("ln \(path) \(directory)/same")
            try await files.writeInPlace(path, Array("bb".utf8))
            #expect(try await text("\(directory)/same") == "bbaaaa")
        }
    }

    @Test("Writing in place never extends or creates a file, and follows no link")
    func writeInPlaceNeverExtends() async throws {
        try await ScratchDirectory.with { directory in
            try await files.writeDurably("\(directory)/short", [1, 2], mode: 0o600)
            try await shell("ln -s short \(directory)/link")
            #expect(
                await effectError { try await files.writeInPlace("\(directory)/short", [1, 2, 3]) }?.code == .invalid)
            #expect(await effectError { try await files.writeInPlace("\(directory)/none", [1]) }?.code == .notFound)
            #expect(
                await effectError { try await files.writeInPlace("\(directory)/link", [1]) }?.code == .alreadyExists)
            #expect(try await files.read("\(directory)/short", limit: 9) == [1, 2])
        }
    }

    // MARK: - Appending

    @Test("Appending creates the file and then extends it")
    func appendCreatesAndExtends() async throws {
        try await ScratchDirectory.with { directory in
            try await files.append("\(directory)/journal", Array("a\n".utf8), mode: 0o600)
            try await files.append("\(directory)/journal", Array("b\n".utf8), mode: 0o600)
            #expect(try await text("\(directory)/journal") == "a\nb\n")
        }
    }

    @Test("A new file whose name did not reach the disk stays empty, since the caller will append again")
    func appendRollsBackIfDirectorySyncFails() async throws {
        // This path has no directory part that could be synchronized.
        #expect(throws: (any Error).self) {
            try LinuxFiles.extend(
                AbsolutePath(".corbel-append-test"), by: Array("a\n".utf8), mode: 0o600, isDurable: false)
        }
        let path = "/proc/self/cwd/.corbel-append-test"
        let size = try await files.entry(at: path)?.size
        try await files.remove(path)
        #expect(size == 0)
    }

    @Test("A full disk has an error code of its own")
    func fullDiskIsNoSpace() async throws {
        let error = await effectError { try await files.append("/dev/full", [1], mode: 0o600) }
        #expect(error?.code == .noSpace)
        #expect(error?.message.contains("/dev/full") == true)
    }

    @Test("Making a file durable fails with the actual reason, and not at all if there is none")
    func synchronizeReportsErrors() async throws {
        try await ScratchDirectory.with { directory in
            try await files.synchronize("\(directory)/none")
            #expect(await effectError { try await files.synchronize(directory) }?.code == .alreadyExists)
        }
    }

    // MARK: - Reading

    @Test("A file up to the limit is read, and a larger one is refused", arguments: [(0, true), (3, true), (2, false)])
    func enforcesReadLimit(limit: Int, isRead: Bool) async throws {
        try await ScratchDirectory.with { directory in
            let content = [UInt8](repeating: 7, count: limit == 0 ? 0 : 3)
            try await files.writeDurably("\(directory)/file", content, mode: 0o600)
            let error = await effectError { try await files.read("\(directory)/file", limit: limit) }
            #expect(error?.code == (isRead ? nil : .tooLarge))
        }
    }

    @Test("A kernel file is read even though its size is reported as zero")
    func readsProcFiles() async throws {
        #expect(try await files.entry(at: "/proc/self/status")?.size == 0)
        #expect(try await text("/proc/self/status").hasPrefix("Name:"))
    }

    @Test("A missing file has no entry, and reading it is an error")
    func missingFileIsNotFound() async throws {
        #expect(try await files.entry(at: "/etc/passwd/none") == nil)
        #expect(try await !files.exists("/nowhere"))
        #expect(await effectError { try await files.read("/nowhere", limit: 1) }?.code == .notFound)
        #expect(await effectError { try await files.read("/etc", limit: 1) }?.code == .alreadyExists)
    }

    @Test("A path that is relative or contains a zero byte is refused", arguments: ["file", "", "/tmp/a\0b"])
    func rejectsInvalidPaths(path: String) async throws {
        #expect(await effectError { try await files.read(path, limit: 1) }?.code == .invalid)
        #expect(await effectError { try await files.remove(path) }?.code == .invalid)
    }

    @Test("A listing is sorted and has the kind of each entry")
    func listsSortedEntries() async throws {
        try await ScratchDirectory.with { directory in
            try await shell("cd \(directory); mkdir b; touch c; ln -s c a; mkfifo d; chmod 600 c")
            let entries = try await files.list(directory)
            #expect(entries.map(\.name) == ["a", "b", "c", "d"])
            #expect(entries.map(\.kind) == [.symbolicLink, .directory, .file, .other])
            #expect(entries[2].mode == 0o600)
        }
    }

    @Test("Free bytes are those of the file system that contains the path")
    func reportsFreeBytes() async throws {
        let free = try await files.freeBytes(at: "/tmp")
        #expect(free > 0)
        #expect(try await files.totalBytes(at: "/tmp") >= free)
        #expect(try await files.freeBytes(at: "/proc") == 0)
        #expect(await effectError { try await files.freeBytes(at: "/nowhere") }?.code == .notFound)
    }

    // MARK: - Directories and removal

    @Test("Creating a directory also creates its parents, and accepts one that exists")
    func createsParentDirectories() async throws {
        try await ScratchDirectory.with { directory in
            try await files.makeDirectory("\(directory)/a/b/c", mode: 0o777)
            try await files.makeDirectory("\(directory)/a/b", mode: 0o700)
            #expect(try await files.entry(at: "\(directory)/a/b/c")?.mode == 0o777)
            try await files.writeDurably("\(directory)/file", [], mode: 0o600)
            for path in ["file", "file/below"] {
                let error = await effectError { try await files.makeDirectory("\(directory)/\(path)", mode: 0o700) }
                #expect(error?.code == .alreadyExists)
            }
        }
    }

    @Test("Removing deletes a whole tree, whatever the names in it, and follows no link out of it")
    func removesTree() async throws {
        try await ScratchDirectory.with { directory in
            try await files.makeDirectory("\(directory)/tree/deep", mode: 0o700)
            try await files.writeDurably("\(directory)/kept", [1], mode: 0o600)
            try await shell(
                "cd \(directory)/tree; ln -s .. up; ln -s ../../kept deep/out; touch \"$(printf 'x\\377y')\"")
            try await files.remove("\(directory)/tree")
            try await files.remove("\(directory)/tree")
            try await files.remove("\(directory)/none/below")
            #expect(try await files.list(directory).map(\.name) == ["kept"])
        }
    }

    /// Mounting needs the same privileges as installing packages with the Makefile.
    @Test("Removing a directory spares what is mounted below it; removing a mount point empties it")
    func removeSparesMounts() async throws {
        try await ScratchDirectory.with { directory in
            let mount = "\(directory)/tree/mount"
            let asRoot = "$([ $(id -u) = 0 ] || echo sudo -n)"
            try await files.makeDirectory(mount, mode: 0o700)
            try await shell("\(asRoot) mount -t tmpfs -o mode=0777 test \(mount)")
            let result: Result<Void, any Error>
            do {
                try await files.writeDurably("\(mount)/inside", [1], mode: 0o600)
                try await files.writeDurably("\(directory)/tree/beside", [1], mode: 0o600)
                try await files.remove("\(directory)/tree")
                #expect(try await files.list("\(directory)/tree").map(\.name) == ["mount"])
                #expect(try await files.list(mount).map(\.name) == ["inside"])
                try await files.remove(mount)
                #expect(try await files.list(mount).isEmpty)
                result = .success(())
            } catch {
                result = .failure(error)
            }
            try await shell("\(asRoot) umount \(mount)")
            try result.get()
        }
    }

    @Test("A path that does not name a directory entry is not removed", arguments: ["/", "/tmp/..", "/tmp/."])
    func removeRejectsNonEntries(path: String) async throws {
        #expect(await effectError { try await files.remove(path) }?.code == .invalid)
    }
}
