/// Entries in the order of their keys.
///
/// They are stored in chunks of bounded size, so that a change moves few of them, however many there are.
struct OrderedEntries: Sendable {
    private static let chunkLimit = 512

    /// No chunk is empty.
    private var chunks: [[StoreEntry]] = []
    private(set) var count = 0

    subscript(key: StoreKey) -> StoreEntry? {
        guard let location = location(of: key), location.isFound else { return nil }
        return chunks[location.chunk][location.offset]
    }

    /// Stores the entry under its key and returns the previous one.
    @discardableResult
    mutating func update(_ entry: StoreEntry) -> StoreEntry? {
        guard let location = location(of: entry.key) else {
            chunks = [[entry]]
            count = 1
            return nil
        }
        if location.isFound {
            let previous = chunks[location.chunk][location.offset]
            chunks[location.chunk][location.offset] = entry
            return previous
        }
        chunks[location.chunk].insert(entry, at: location.offset)
        count += 1
        split(location.chunk)
        return nil
    }

    @discardableResult
    mutating func remove(_ key: StoreKey) -> StoreEntry? {
        guard let location = location(of: key), location.isFound else { return nil }
        let entry = chunks[location.chunk].remove(at: location.offset)
        if chunks[location.chunk].isEmpty { chunks.remove(at: location.chunk) }
        count -= 1
        return entry
    }

    /// Returns the entries with a prefix whose keys come after `key`.
    func entries(_ prefix: StoreKey, after key: StoreKey?) -> some Sequence<StoreEntry> {
        let start = key.map { max($0, prefix) } ?? prefix
        let location = location(of: start) ?? Location(chunk: 0, offset: 0, isFound: false)
        let skipsFirst = location.isFound && start == key
        return chunks[location.chunk...].lazy.enumerated()
            .flatMap { index, chunk in index == 0 ? chunk[(location.offset + (skipsFirst ? 1 : 0))...] : chunk[...] }
            .prefix { $0.key.hasPrefix(prefix) }
    }

    private mutating func split(_ index: Int) {
        let chunk = chunks[index]
        guard chunk.count > Self.chunkLimit else { return }
        chunks[index] = Array(chunk.prefix(chunk.count / 2))
        chunks.insert(Array(chunk.suffix(from: chunk.count / 2)), at: index + 1)
    }

    private struct Location {
        var chunk: Int
        /// The position of the key, or the one where it would be inserted.
        var offset: Int
        var isFound: Bool
    }

    private func location(of key: StoreKey) -> Location? {
        if chunks.isEmpty { return nil }
        let after = chunks.partitioningIndex { $0[0].key > key }
        let index = max(0, after - 1)
        let offset = chunks[index].partitioningIndex { $0.key >= key }
        return Location(
            chunk: index, offset: offset,
            isFound: offset < chunks[index].count && chunks[index][offset].key == key)
    }
}
