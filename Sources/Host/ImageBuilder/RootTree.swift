import CorbelAPI
import Effects
import FoundationEssentials

/// A directory that becomes the root of an image. Paths are those on a host, such as `/etc/hostname`.
///
/// Symbolic links are followed as on that host, so an absolute link never leads to a file of this machine.
struct RootTree: Sendable {
    private static let linkLimit = 40
    private static let programDirectories = [
        "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin",
    ]
    static let unitDirectories = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"]
    /// Changes the root to `$0`. The mounts end with the namespace, also after a kill.
    private static let enter = """
        umask 022
        mount -t proc proc "$0/proc"
        mount -t sysfs -o ro sysfs "$0/sys"
        mount -t tmpfs -o mode=755 run "$0/run"
        mount -t tmpfs -o mode=755 dev "$0/dev"
        cp -a /dev/null /dev/zero /dev/random /dev/urandom "$0/dev"
        ln -s /proc/self/fd "$0/dev/fd"
        ln -s fd/0 "$0/dev/stdin"
        ln -s fd/1 "$0/dev/stdout"
        ln -s fd/2 "$0/dev/stderr"
        exec chroot "$0" "$@"
        """

    /// The directory on this machine.
    let directory: String
    let files: any FileStore
    let tools: RequiredTools

    /// Returns where a path leads on this machine. It need not exist.
    func resolve(_ path: String) throws -> String { try Self.resolve(path, below: directory) }

    static func resolve(_ path: String, below directory: String) throws -> String {
        var pending = Array(components(of: path).reversed())
        var resolved: [String] = []
        var links = 0
        while let name = pending.popLast() {
            if name == "." { continue }
            if name == ".." {
                _ = resolved.popLast()
                continue
            }
            let place = "\(directory)/" + (resolved + [name]).joined(separator: "/")
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: place) else {
                resolved.append(name)
                continue
            }
            links += 1
            guard links <= linkLimit else { throw EffectError(.invalid, "\(path) has too many symbolic links") }
            if target.utf8.first == UInt8(ascii: "/") { resolved = [] }
            pending += components(of: target).reversed()
        }
        return "\(directory)/" + resolved.joined(separator: "/")
    }

    /// Splits bytes, as the kernel does. A slash beside a combining character is no `Character` of its own, and would
    /// hide the link before it.
    private static func components(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(repairing: $0) }
    }

    func has(_ path: String) async throws -> Bool { try await files.exists(resolve(path)) }

    func hasProgram(_ name: String) async throws -> Bool {
        for place in Self.programDirectories {
            let entry = try await files.entry(at: resolve("\(place)/\(name)"))
            if let entry, entry.kind == .file, entry.mode & 0o111 != 0 { return true }
        }
        return false
    }

    /// Returns the names of all programs, sorted.
    func programs() async throws -> [String] {
        var candidates: Set<String> = []
        for place in Self.programDirectories { candidates.formUnion(try await names(in: place)) }
        var found: [String] = []
        // A link that loops is no program, and no reason to refuse an image.
        for name in candidates.sorted() where (try? await hasProgram(name)) == true { found.append(name) }
        return found
    }

    func hasUnit(_ name: String) async throws -> Bool {
        for place in Self.unitDirectories where try await files.entry(at: resolve("\(place)/\(name)"))?.kind == .file {
            return true
        }
        return false
    }

    /// Returns the names in a directory; none if it does not exist.
    func names(in path: String) async throws -> [String] {
        try await has(path) ? files.list(resolve(path)).map(\.name) : []
    }

    /// Returns the content of a file; empty if it does not exist.
    func text(of path: String) async throws -> String {
        let place = try resolve(path)
        guard try await files.entry(at: place)?.kind == .file else { return "" }
        return String(repairing: try await files.read(place, limit: 4 << 20))
    }

    func makeDirectory(_ path: String) async throws { try await files.makeDirectory(resolve(path), mode: 0o755) }

    /// Removes a file, a directory, or a link but not its target.
    func remove(_ path: String) async throws { try await files.remove(location(of: path)) }

    /// Removes what is at a path, creates its directory, and returns its place on this machine.
    func vacate(_ path: String) async throws -> String {
        try await makeDirectory(Self.parent(of: path))
        try await remove(path)
        return try location(of: path)
    }

    func write(_ file: SystemFile) async throws {
        try await files.writeDurably(vacate(file.path), file.content, mode: file.mode)
    }

    func write(_ text: String, to path: String) async throws { try await write(SystemFile(path, Array(text.utf8))) }

    /// Copies a file of this machine.
    func install(_ source: String, as path: String, mode: String) async throws {
        try await tools.run("install", ["--mode", mode, "--no-target-directory", source, vacate(path)])
    }

    /// Copies a directory of this machine, without links and readable for everyone.
    func install(directory source: String, as path: String) async throws {
        let target = try await vacate(path)
        try await tools.run("cp", ["--recursive", "--dereference", "--no-target-directory", source, target])
        try await tools.run("chmod", ["--recursive", "a=rX,u+w", target])
    }

    func link(_ path: String, to target: String) async throws {
        try await tools.run("ln", ["--symbolic", target, vacate(path)])
    }

    /// Runs one of the tree's own programs in it, and returns its output. Throws `ioError` if it fails.
    @discardableResult
    func run(_ words: [String]) async throws -> String {
        // The script uses these paths before it changes the root, so a link would lead to files of this machine.
        for path in ["/dev", "/proc", "/run", "/sys"]
        where try await files.entry(at: directory + path)?.kind != .directory {
            throw EffectError(.invalid, "\(path) of the image must be a directory, not a link")
        }
        let namespaces = ["--mount", "--net", "--pid", "--fork", "--kill-child"]
        // With a fixed time, the same packages yield the same initrd, which hosts then do not download again.
        let environment = Command.plainEnvironment.merging(["SOURCE_DATE_EPOCH": "1"]) { $1 }
        let result = try await tools.commands.run(
            Command(
                "unshare", namespaces + ["sh", "-ec", Self.enter, directory] + words, environment: environment,
                timeout: .seconds(3600)))
        guard result.isSuccess else {
            let command = words.prefix(2).joined(separator: " ")
            throw EffectError(.ioError, "\(command) failed in the image: \(result.failureReason)")
        }
        return String(repairing: result.output)
    }

    /// Like ``resolve(_:)``, but does not follow the last component.
    func location(of path: String) throws -> String {
        let parent = Self.parent(of: path)
        return try resolve(parent) + path.dropFirst(parent.count)
    }

    /// Returns the directory of a path; empty for the root.
    static func parent(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }
}
