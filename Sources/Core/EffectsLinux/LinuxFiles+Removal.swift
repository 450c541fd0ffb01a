import Effects
import Glibc
import SystemPackage

extension LinuxFiles {
    static func removeTree(at path: AbsolutePath) throws {
        guard path.isEntry else {
            throw EffectError(.invalid, "cannot remove \(path): it is not an entry of a directory")
        }
        let parent: FileDescriptor
        do {
            parent = try .open(path.parent.string, .readOnly, options: [.directory, .closeOnExec])
        } catch Errno.noSuchFileOrDirectory, Errno.notDirectory {
            return
        }
        try parent.closeAfter {
            let removal = try parent.removeEntry(Array(path.name.utf8CString), emptiesMount: true)
            if removal != .absent { try parent.synchronize() }
        }
    }
}

/// The result of removing an entry.
private enum Removal {
    case absent, gone
    /// A mount point, or a directory that contains one: this process does not unmount.
    case kept
}

extension FileDescriptor {
    /// Removes an entry of this directory with all its content. Uses descriptors instead of paths, so that a
    /// directory that is replaced by a link meanwhile is not followed.
    ///
    /// - Parameter emptiesMount: Whether a file system that is mounted on the entry is emptied. One mounted below it
    ///   may be a volume that other machines use.
    fileprivate func removeEntry(_ name: [CChar], emptiesMount: Bool = false) throws -> Removal {
        if unlinkat(rawValue, name, 0) == 0 { return .gone }
        switch Errno.last {
        case .noSuchFileOrDirectory: return .absent
        case .isDirectory: break
        case let number: throw number
        }
        if unlinkat(rawValue, name, AT_REMOVEDIR) == 0 { return .gone }
        // The kernel checks for a mount before it checks whether the directory is empty.
        let isMount = Errno.last == .resourceBusy
        if isMount, !emptiesMount { return .kept }
        let number = try Errno.check { openat(rawValue, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) }
        let directory = FileDescriptor(rawValue: number)
        let removals = try directory.closeAfter {
            try directory.entryNames().map { try directory.removeEntry($0) }
        }
        if isMount || removals.contains(.kept) { return .kept }
        try Errno.check { unlinkat(rawValue, name, AT_REMOVEDIR) }
        return .gone
    }
}
