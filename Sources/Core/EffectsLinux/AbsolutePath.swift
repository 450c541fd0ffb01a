import Glibc
import SystemPackage

/// An absolute path without repeated or trailing slashes.
///
/// `FilePath` would do, but in a debug build its assertions take more time than writing a chunk of an image.
struct AbsolutePath: CustomStringConvertible, Equatable {
    private static let slash = UInt8(ascii: "/")

    let string: String

    /// - Parameter text: Starts with a slash.
    init(_ text: String) {
        // With a trailing slash, the kernel would follow a link in spite of `O_NOFOLLOW`.
        string = strstr(text, "//") == nil && text.utf8.last != Self.slash ? text : FilePath(text).string
    }

    var description: String { string }

    /// The last component; empty for the root.
    var name: String { String(Substring(string.utf8[afterLastSlash...])) }

    /// Whether the last component is an entry of its own in the parent, which `.` and `..` are not.
    var isEntry: Bool { !["", ".", ".."].contains(name) }

    /// The path without its last component.
    var parent: AbsolutePath {
        let head = string.utf8[..<afterLastSlash]
        return AbsolutePath(String(Substring(head.count == 1 ? head : head.dropLast())))
    }

    private var afterLastSlash: String.Index {
        string.utf8.lastIndex(of: Self.slash).map(string.utf8.index(after:)) ?? string.startIndex
    }
}
