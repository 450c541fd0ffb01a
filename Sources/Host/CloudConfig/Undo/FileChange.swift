/// What an action changes, so that a host can undo it once no document has the action.
public struct FileChange: Sendable, Hashable {
    /// How the result depends on what was there before.
    public enum Kind: String, Sendable {
        /// Not at all, so new content needs no undo first.
        case replace
        /// It keeps a part of that.
        case edit
        /// The action adds and removes symbolic links somewhere below the path.
        case links
    }

    public let kind: Kind
    public let paths: [String]
    /// The paths in a system that is not booted.
    public let chrootPaths: [String]
    /// What tells the action from others with these paths.
    public let detail: [String]
}

extension StageAction {
    /// Returns the action with a ``change``.
    func changing(
        _ paths: [String], inChroot: [String]? = nil, by kind: FileChange.Kind = .replace, detail: [String] = []
    ) -> StageAction {
        let paths = paths.map { "/" + $0.split(separator: "/").filter { $0 != "." }.joined(separator: "/") }
        var action = self
        action.change = FileChange(kind: kind, paths: paths, chrootPaths: inChroot ?? paths, detail: detail)
        return action
    }
}
