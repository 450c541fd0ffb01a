public import CorbelAPI
public import Effects

/// Verifies the integrity of an audit log.
public struct AuditVerifier: Sendable {
    /// An integrity violation, or a harmless torn line.
    public struct Finding: Sendable, Hashable {
        public enum Kind: String, Sendable, Hashable, CaseIterable {
            /// A line does not match its digest or the previous line.
            case altered
            /// Lines are missing.
            case removed
            /// A line is out of order.
            case reordered
            /// The end is missing.
            case truncated
            /// A line was being written when the process ended, or is being written now. No damage.
            case torn
        }

        public var kind: Kind
        public var file: String
        /// The line in the file, from 1; 0 if the finding is not about a line.
        public var line: Int
        public var message: String

        public var json: JSONValue {
            [
                "kind": .string(kind.rawValue), "file": .string(file), "line": JSONValue(line),
                "message": .string(message),
            ]
        }
    }

    /// The result of a verification.
    public struct Report: Sendable, Hashable {
        public var findings: [Finding]
        public var lines: Int
        public var first: Int?
        public var last: Int?
        /// The digest of the last line.
        public var digest: String

        public var isIntact: Bool { findings.allSatisfy { $0.kind == .torn } }
    }

    /// A line whose digest was recorded elsewhere.
    public struct KnownLine: Sendable, Hashable {
        public var sequence: Int
        public var digest: String

        public init(sequence: Int, digest: String) {
            self.sequence = sequence
            self.digest = digest
        }
    }

    /// Verifies all files in a directory.
    ///
    /// - Throws: `notFound` if there is no audit log.
    public static func verify(
        _ directory: AuditDirectory, files: any FileReader, known: [KnownLine] = []
    ) async throws -> Report {
        let entries = try await files.list(directory.path)
        let logs = entries.compactMap { entry in
            AuditDirectory.firstSequence(ofFile: entry.name).map { (name: entry.name, first: $0, size: entry.size) }
        }.sorted { $0.first < $1.first }
        var head: AuditHead?
        if try await files.exists(directory.headPath) {
            head = AuditHead(try await files.read(directory.headPath, limit: 4096))
        }
        var chain = AuditChain(known: known, head: head)
        for log in logs {
            chain.open(log.name, first: log.first, isLast: log.first == logs.last?.first)
            chain.read(try await files.read("\(directory.path)/\(log.name)", limit: max(log.size * 2, 1 << 20)))
        }
        return chain.finish()
    }
}
