import CorbelAPI

/// A file that the agent installs atomically: it writes a temporary file next to the path, then renames it.
public struct HostFile: Sendable, Hashable {
    /// Lists the files of boot stages that an update has edited since the boot, because Kubernetes' settings name them.
    public static let editedListPath = "/run/corbel/edited-files"

    public var path: String
    public var content: [UInt8]
    /// Permission bits, such as `0o600`.
    public var mode: Int

    public init(path: String, content: [UInt8], mode: Int = 0o644) {
        self.path = path
        self.content = content
        self.mode = mode
    }

    public init(path: String, text: String, mode: Int = 0o644) {
        self.init(path: path, content: Array(text.utf8), mode: mode)
    }

    public var text: String { String(repairing: content) }
}
