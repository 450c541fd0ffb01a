/// A place where the code breaks a repository rule.
struct Violation: Equatable, CustomStringConvertible {
    /// The rule's name, as listed in CONTRIBUTING.md.
    var rule: String
    /// The path from the package's root.
    var path: String
    /// The line number from 1; 0 for the file as a whole.
    var line: Int
    /// What is wrong.
    var message: String
    /// What to do instead.
    var instead: String

    var description: String {
        let place = line > 0 ? "\(path):\(line)" : path
        return "\(place): [\(rule)] \(message). \(instead)."
    }
}
