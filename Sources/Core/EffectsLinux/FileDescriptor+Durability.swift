import Glibc
import SystemPackage

extension FileDescriptor {
    /// Flushes the file to disk.
    func synchronize() throws {
        try Errno.check { fsync(rawValue) }
    }

    /// Makes the names in a directory durable: a new file is only safe once its directory entry is.
    static func synchronize(directory: AbsolutePath) throws {
        let descriptor = try open(directory.string, .readOnly, options: [.directory, .closeOnExec])
        try descriptor.closeAfter { try descriptor.synchronize() }
    }
}
