/// The mount points in `/proc/self/mounts`; see fstab(5).
struct MountTable: Sendable, Hashable {
    private let mountPoints: [String]

    init(_ text: String) {
        mountPoints = text.split(separator: "\n").compactMap { line in
            line.split(separator: " ").dropFirst().first.map { Self.unescaped($0) }
        }
    }

    /// Whether a path is on a file system other than the root's.
    func isOnSeparateFileSystem(_ path: String) -> Bool {
        mountPoints.contains { $0 != "/" && path.hasPrefix($0 + "/") }
    }

    /// Decodes blanks and similar characters, which are written as a backslash and three octal digits.
    private static func unescaped(_ field: Substring) -> String {
        let parts = field.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            guard let code = UInt8(part.prefix(3), radix: 8) else { return "\(text)\\\(part)" }
            return text + String(UnicodeScalar(code)) + part.dropFirst(3)
        }
    }
}
