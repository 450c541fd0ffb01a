/// The directory of an audit log, with the files `audit-<number of the first line>.log` and `head.json`.
public struct AuditDirectory: Sendable {
    public let path: String

    public init(path: String) { self.path = path }

    var headPath: String { path + "/head.json" }

    func logPath(from sequence: Int) -> String {
        let digits = String(sequence)
        return "\(path)/audit-\(String(repeating: "0", count: max(0, 12 - digits.count)))\(digits).log"
    }

    /// Returns the number of a file's first line, which is part of the file's name.
    static func firstSequence(ofFile name: String) -> Int? {
        guard name.hasPrefix("audit-"), name.hasSuffix(".log") else { return nil }
        return Int(name.dropFirst("audit-".count).dropLast(".log".count))
    }
}
