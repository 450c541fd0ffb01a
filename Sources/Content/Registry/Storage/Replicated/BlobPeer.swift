public import ContentStore

/// Another server of the same ``ReplicatedStorage``. Keys are those of the storage.
public protocol BlobPeer: Sendable {
    /// Returns whether the server has the blob on its own disk.
    func hasCopy(_ key: String) async throws -> Bool

    /// Returns the bytes of the server's own copy from `offset` on.
    func readCopy(_ key: String, from offset: Int64) async throws -> ByteStream

    /// Makes the server copy a blob of `size` bytes from its peers, and returns once that is verified and durable.
    func fetchCopy(_ key: String, size: Int64) async throws
}
