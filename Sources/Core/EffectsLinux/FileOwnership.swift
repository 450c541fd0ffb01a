import APICore
import Effects
import Glibc

/// Keeps this process from trusting what another account of the machine can write.
public enum FileOwnership {
    /// Returns the part of an absolute path through which another user can change the file; `nil` if there is none.
    ///
    /// As in Git, root is trusted, and so is the user who has called `sudo`.
    public static func foreignPart(of path: String, environment: [String: String]) -> String? {
        let caller = geteuid() == 0 ? environment["SUDO_UID"].flatMap { uid_t($0) } : nil
        return foreignPart(of: path, trusting: [0, geteuid(), caller ?? 0], links: 8)
    }

    /// - Parameter links: How many nested symbolic links are still followed.
    private static func foreignPart(of path: String, trusting users: Set<uid_t>, links: Int) -> String? {
        var parent = ""
        for name in path.split(separator: "/") {
            let part = "\(parent)/\(name)"
            defer { parent = part }
            var status = stat()
            guard lstat(part, &status) == 0, users.contains(status.st_uid) else { return part }
            let kind = status.st_mode & S_IFMT
            guard kind == S_IFLNK else {
                // In a sticky directory such as /tmp, others cannot replace an entry.
                let isSticky = kind == S_IFDIR && status.st_mode & S_ISVTX != 0
                let hasOwnGroup = users.contains { getpwuid($0)?.pointee.pw_gid == status.st_gid }
                if status.st_mode & (hasOwnGroup ? S_IWOTH : S_IWOTH | S_IWGRP) != 0, !isSticky { return part }
                continue
            }
            var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = readlink(part, &buffer, buffer.count)
            guard count > 0, links > 0 else { return part }
            let target = String(repairing: buffer.prefix(count).map { UInt8(truncatingIfNeeded: $0) })
            let next = target.hasPrefix("/") ? target : "\(parent)/\(target)"
            if let found = foreignPart(of: next, trusting: users, links: links - 1) { return found }
        }
        return nil
    }

    /// If root runs this process, and a directory belongs to another user, becomes that user for good. Otherwise that
    /// user could have root read or overwrite any file, by putting a symbolic link into the directory.
    ///
    /// - Returns: The name of the user; `nil` if nothing has changed.
    public static func becomeOwner(of directory: String) throws -> String? {
        var status = stat()
        guard geteuid() == 0, stat(directory, &status) == 0, status.st_uid != 0 else { return nil }
        let account = getpwuid(status.st_uid)?.pointee
        let name = account.map { String(cString: $0.pw_name) } ?? "\(status.st_uid)"
        let group = account?.pw_gid ?? status.st_uid
        guard initgroups(name, group) == 0, setgid(group) == 0, setuid(status.st_uid) == 0 else {
            throw EffectError(.permission, "\(directory) belongs to the user \(name): run this command as that user")
        }
        return name
    }
}
