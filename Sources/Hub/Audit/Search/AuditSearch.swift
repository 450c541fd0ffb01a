import CorbelAPI
public import Effects

/// Searches an audit log from its newest record back. It does not check digests; ``AuditVerifier`` does.
public struct AuditSearch: Sendable {
    /// The end of what is left to search: a file, by the number of its first line, and an offset in it.
    private struct Position {
        var file: Int
        var offset: Int

        var token: String { "\(file)-\(offset)" }
    }

    private let directory: AuditDirectory
    private let files: any FileReader
    /// How many bytes are read at once. It exceeds the length of the longest line.
    var chunkSize = 256 << 10
    /// How many bytes are read for a page: about 15,000 records.
    var budget = 8 << 20

    public init(_ directory: AuditDirectory, files: any FileReader) {
        self.directory = directory
        self.files = files
    }

    /// Returns the next page. It ends when it is full, or when a fixed amount of the log has been read.
    ///
    /// - Throws: `badRequest` for a malformed continue token.
    public func page(_ query: AuditQuery) async throws -> AuditResults {
        let select = query.selector()
        var results = AuditResults()
        var remaining = budget
        for var position in try await positions(before: query.continueToken) {
            if let until = query.until, let start = try await startTime(of: position.file), start > until { continue }
            while position.offset > 0 {
                let (start, lines) = try await lines(before: position)
                remaining -= position.offset - start
                for (offset, entry) in lines.reversed() {
                    if let since = query.since, let time = entry.time, time < since { return results.ended }
                    results.searchedUntil = entry.time
                    if let match = select(entry) { results.entries.append(match) }
                    guard results.entries.count >= query.limit else { continue }
                    results.continueToken = Position(file: position.file, offset: offset).token
                    return results
                }
                position.offset = start
                guard remaining <= 0 else { continue }
                results.continueToken = position.token
                return results
            }
        }
        return results.ended
    }

    /// Returns the end of each file that is left to search, newest first.
    private func positions(before token: String) async throws -> [Position] {
        let ends = try await files.list(directory.path).compactMap { entry in
            AuditDirectory.firstSequence(ofFile: entry.name).map { Position(file: $0, offset: entry.size) }
        }.sorted { $0.file > $1.file }
        guard !token.isEmpty else { return ends }
        let numbers = token.split(separator: "-").compactMap { Int($0) }
        guard numbers.count == 2 else {
            throw StatusError(.badRequest, "continue: \"\(token.prefix(100))\" is not the token of a previous page")
        }
        return ends.filter { $0.file <= numbers[0] }.map {
            $0.file == numbers[0] ? Position(file: $0.file, offset: min($0.offset, numbers[1])) : $0
        }
    }

    /// Returns the records of requests in the chunk before a position with their offsets, and where the first complete
    /// line of the chunk starts.
    private func lines(before end: Position) async throws -> (start: Int, lines: [(Int, AuditEntry)]) {
        let first = max(0, end.offset - chunkSize)
        let bytes = try await read(end.file, at: first, count: end.offset - first)
        // Bytes without a line break are damage, and are skipped.
        let skipped = first == 0 ? 0 : bytes.dropLast().firstIndex(of: 0x0A).map { $0 + 1 } ?? 0
        let lines = bytes[skipped...].split(separator: 0x0A).compactMap { line -> (Int, AuditEntry)? in
            guard let json = try? JSONValue(parsing: Array(line)), json["event"] == "request" else { return nil }
            return (first + line.startIndex, AuditEntry(json: json))
        }
        return (first + skipped, lines)
    }

    private func startTime(of file: Int) async throws -> Timestamp? {
        let line = try await read(file, at: 0, count: chunkSize).prefix { $0 != 0x0A }
        return (try? JSONValue(parsing: Array(line))).flatMap { AuditEntry(json: $0).time }
    }

    private func read(_ file: Int, at offset: Int, count: Int) async throws -> [UInt8] {
        do {
            return try await files.read(directory.logPath(from: file), at: Int64(offset), count: count)
        } catch let error as EffectError where error.code == .notFound {
            // The log has removed its oldest file meanwhile.
            return []
        }
    }
}

extension AuditResults {
    fileprivate var ended: AuditResults {
        var results = self
        results.searchedUntil = nil
        return results
    }
}
