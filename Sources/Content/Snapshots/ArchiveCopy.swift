public import ContentStore
public import Effects
public import OCI

/// The archive of a snapshot in a file, in a bucket or at the hub.
public struct ArchiveCopy: Sendable {
    /// Where it is, for messages.
    public let location: String
    public let blob: Descriptor
    /// Returns the bytes from an offset on.
    public let read: @Sendable (Int64) async throws -> ByteStream
}

extension ArchiveCopy {
    /// Reads the whole file for its digest.
    public init(path: String, files: any FileReader) async throws {
        self.init(location: path, blob: try await Descriptor.describing(files.stream(path), as: .bytes)) {
            files.stream(path, range: $0..<Int64.max)
        }
    }
}
