public import ContentStore
public import OCI

extension ImageBytes {
    /// Opens a blob of `size` bytes in a registry. Each read is one request.
    public init(blob digest: Digest, size: Int64, in repository: Repository, of source: any ContentSource) {
        self.init(size: size) { range in
            var bytes: [UInt8] = []
            let chunks = try await source.readBlob(digest, in: repository, range: range)
            while let chunk = try await chunks.nextChunk() { bytes += chunk }
            return bytes
        }
    }
}
