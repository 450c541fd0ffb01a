import CorbelAPI

/// The last line that is known to be durable. It is written to `head.json` shortly after the line, so that truncation
/// can be detected.
struct AuditHead: Sendable, Hashable {
    var sequence: Int
    var digest: String
    /// The first line that is still kept. Earlier lines were removed because of their age.
    var oldest: Int

    var json: JSONValue {
        ["sequence": JSONValue(sequence), "digest": .string(digest), "oldest": JSONValue(oldest)]
    }

    init(sequence: Int, digest: String, oldest: Int) {
        self.sequence = sequence
        self.digest = digest
        self.oldest = oldest
    }

    init?(_ bytes: [UInt8]) {
        guard let json = try? JSONValue(parsing: bytes), let sequence = json["sequence"]?.intValue,
            let digest = json["digest"]?.stringValue, let oldest = json["oldest"]?.intValue
        else { return nil }
        self.init(sequence: sequence, digest: digest, oldest: oldest)
    }
}
