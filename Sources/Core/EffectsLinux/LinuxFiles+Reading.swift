import APICore
import Effects
import Glibc
import SystemPackage

extension LinuxFiles {
    /// Reads to the end instead of by size, since the files of `/proc` report a size of zero.
    static func content(of path: AbsolutePath, limit: Int) throws -> [UInt8] {
        let descriptor = try FileDescriptor.open(path.string, .readOnly, options: [.closeOnExec, .nonBlocking])
        return try descriptor.closeAfter {
            var content: [UInt8] = []
            var chunk = [UInt8](repeating: 0, count: min(limit, 1 << 16) + 1)
            while true {
                let count = try chunk.withUnsafeMutableBytes { try descriptor.read(into: $0) }
                if count == 0 { return content }
                content.append(contentsOf: chunk[..<count])
                guard content.count <= limit else {
                    throw EffectError(.tooLarge, "cannot read \(path): it has more than \(limit) bytes")
                }
            }
        }
    }

    static func content(of path: AbsolutePath, at offset: Int64, count: Int) throws -> [UInt8] {
        let descriptor = try FileDescriptor.open(path.string, .readOnly, options: [.closeOnExec, .nonBlocking])
        return try descriptor.closeAfter {
            var content = [UInt8](repeating: 0, count: count)
            var done = 0
            while done < count {
                let step = try content.withUnsafeMutableBytes { buffer in
                    let remainder = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
                    return try descriptor.read(fromAbsoluteOffset: offset + Int64(done), into: remainder)
                }
                if step == 0 { break }
                done += step
            }
            content.removeLast(count - done)
            return content
        }
    }

    static func entry(at path: AbsolutePath) throws -> FileEntry? {
        guard let stat = try status(at: path, followingLinks: false) else { return nil }
        return FileEntry(name: path.name.isEmpty ? "/" : path.name, stat)
    }

    static func entries(of directory: AbsolutePath) throws -> [FileEntry] {
        let descriptor = try FileDescriptor.open(directory.string, .readOnly, options: [.directory, .closeOnExec])
        return try descriptor.closeAfter {
            try descriptor.entryNames().compactMap { name in
                var stat = Glibc.stat()
                guard fstatat(descriptor.rawValue, name, &stat, AT_SYMLINK_NOFOLLOW) == 0 else {
                    // The entry may have been removed since its name was read.
                    if Errno.last == .noSuchFileOrDirectory { return nil }
                    throw Errno.last
                }
                return FileEntry(name: name.decoded, Stat(rawValue: stat))
            }
        }.sorted { $0.name < $1.name }
    }

    static func freeBytes(at path: AbsolutePath) throws -> Int64 {
        let statistics = try fileSystem(of: path)
        return Int64(clamping: statistics.f_bavail) * Int64(clamping: statistics.f_frsize)
    }

    static func totalBytes(at path: AbsolutePath) throws -> Int64 {
        let statistics = try fileSystem(of: path)
        return Int64(clamping: statistics.f_blocks) * Int64(clamping: statistics.f_frsize)
    }

    private static func fileSystem(of path: AbsolutePath) throws -> statvfs {
        var statistics = statvfs()
        try Errno.check { statvfs(path.string, &statistics) }
        return statistics
    }

    /// Returns the status of the path; `nil` if it does not exist.
    static func status(at path: AbsolutePath, followingLinks: Bool) throws -> Stat? {
        do {
            return try path.string.withCString { try Stat($0, followTargetSymlink: followingLinks) }
        } catch Errno.noSuchFileOrDirectory, Errno.notDirectory {
            return nil
        }
    }
}

extension FileEntry {
    fileprivate init(name: String, _ stat: Stat) {
        let kind: Kind =
            switch stat.type {
            case .regular: .file
            case .directory: .directory
            case .symbolicLink: .symbolicLink
            default: .other
            }
        // Any time can be set on a file, and microseconds must not overflow.
        let seconds = Int64(max(0, min(stat.rawValue.st_mtim.tv_sec, 1 << 40)))
        self.init(
            name: name, kind: kind, size: Int(stat.size), mode: UInt16(stat.permissions.rawValue),
            modified: Timestamp(seconds: seconds))
    }
}
