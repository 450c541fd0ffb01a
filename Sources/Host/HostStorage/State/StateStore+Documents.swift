import CorbelAPI
import Effects

/// The documents, and their one rule for damage: each has a copy, which takes the place of a file that cannot be read.
/// If the copy is damaged too, reading fails. A caller that gets the value again from its owner ignores that error.
extension StateStore {
    public func path(of file: StateFile) -> String { file.path(in: directory) }

    private func copyPath(of file: StateFile) -> String { path(of: file) + RecoverableFile.copySuffix }

    /// Returns a document; `nil` if it has never been written, or has been removed.
    ///
    /// - Throws: `EffectError` (`corrupt`) if the file and its copy are damaged.
    public func read<Value: StoredState>(_: Value.Type) async throws -> Value? {
        guard try await files.exists(path(of: Value.file)) else { return nil }
        for path in [path(of: Value.file), copyPath(of: Value.file)] {
            let json = try? JSONValue(parsing: await files.read(path, limit: 8 << 20))
            if let value = json.flatMap(Value.init(json:)) { return value }
            try Task.checkCancellation()
        }
        throw EffectError(.corrupt, "\(path(of: Value.file)) and its copy are damaged")
    }

    /// Replaces a document. The old copy goes first, so that it never brings back what the new value lacks,
    /// unless it is all that is left of the old value.
    public func write<Value: StoredState>(_ value: Value) async throws {
        let (bytes, copy) = (value.json.encoded, copyPath(of: Value.file))
        let present = try? JSONValue(parsing: await files.read(path(of: Value.file), limit: 8 << 20))
        if present.flatMap(Value.init(json:)) != nil { try await files.remove(copy) }
        try await files.writeDurably(path(of: Value.file), bytes, mode: 0o600)
        try await files.remove(copy)
        // A full disk may have room for only one of them.
        try? await files.writeDurably(copy, bytes, mode: 0o600)
    }

    public func remove(_ file: StateFile) async throws {
        for path in [copyPath(of: file), path(of: file)] { try await files.remove(path) }
    }

    /// Removes the entries that last no longer than `lifetime`.
    public func end(_ lifetime: StateFile.Lifetime) async throws {
        for file in StateFile.allCases where file.lifetime <= lifetime { try await remove(file) }
    }
}
