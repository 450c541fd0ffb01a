public import CorbelAPI
public import Effects
public import Logging

/// A small file that others write too and that the agent needs, with a copy of its last valid content next to it.
///
///     agent.json             the file, which is never repaired: invalid content may be a user's edit
///     agent.json.last-good   the copy, updated while the file is valid, and used while it is not
public struct RecoverableFile: Sendable {
    private let path: String
    private let files: any FileStore

    static let copySuffix = ".last-good"
    private var copyPath: String { path + Self.copySuffix }

    public init(_ path: String, files: any FileStore) {
        self.path = path
        self.files = files
    }

    /// Whether the file or its copy exists.
    public func exists() async throws -> Bool {
        if try await files.exists(path) { return true }
        return try await files.exists(copyPath)
    }

    /// Removes the copy first, since it would stand in for the file.
    public func remove() async throws {
        for file in [copyPath, path] { try await files.remove(file) }
    }

    /// Returns the content of the file. If that is missing or not valid, returns the copy, and logs why.
    ///
    /// If neither is valid, the content is returned as it is: the caller's own error says what is wrong with it.
    ///
    /// - Parameters:
    ///   - limit: The maximum length in bytes. A longer file is not valid.
    ///   - check: Throws if a content is not valid.
    /// - Throws: The error of the disk, if neither is valid and the file cannot be read.
    public func read(
        limit: Int, logger: Logger, check: @Sendable ([UInt8]) throws -> Void
    ) async throws -> [UInt8] {
        let copy = try? await files.read(copyPath, limit: limit)
        do {
            let content = try await files.read(path, limit: limit)
            try check(content)
            if content != copy { await saveCopy(content, logger) }
            return content
        } catch {
            guard let copy, (try? check(copy)) != nil else { return try await files.read(path, limit: limit) }
            logger.warning("using the last good copy of a file", metadata: ["file": "\(path)", "error": "\(error)"])
            return copy
        }
    }

    /// Puts the copy in the place of a file that is missing or not valid. Use this only for a file that no user edits.
    public func repair(mode: UInt16, logger: Logger, check: @Sendable ([UInt8]) throws -> Void) async throws {
        guard try await exists() else { return }
        let good = try await read(limit: 1 << 20, logger: logger, check: check)
        if good != (try? await files.read(path, limit: 1 << 20)) {
            try await files.writeDurably(path, good, mode: mode)
        }
    }

    /// Returns a JSON file, or its copy if it is damaged; `nil` if the file does not exist.
    public func document(logger: Logger) async throws -> JSONValue? {
        guard try await files.exists(path) else { return nil }
        return try JSONValue(parsing: try await read(limit: 8 << 20, logger: logger) { _ = try JSONValue(parsing: $0) })
    }

    /// Replaces the file and its copy, so that the copy keeps nothing that was removed.
    public func write(_ document: JSONValue) async throws {
        for file in [path, copyPath] { try await files.writeDurably(file, document.encoded, mode: 0o600) }
    }

    /// Replaces the copy. It may be a key, so only its owner can read it.
    private func saveCopy(_ content: [UInt8], _ logger: Logger) async {
        do {
            try await files.writeDurably(copyPath, content, mode: 0o600)
        } catch {
            logger.warning("cannot save a copy of a file", metadata: ["file": "\(path)", "error": "\(error)"])
        }
    }
}
