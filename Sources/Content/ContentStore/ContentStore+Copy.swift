import APICore
public import OCI
import Synchronization

/// Receives the progress of a transfer: a blob, and how many of its bytes the destination has.
public typealias TransferProgress = @Sendable (_ blob: Descriptor, _ byteCount: Int64) -> Void

extension ContentSource {
    /// Returns `root` and the manifests below it, each after those that it refers to.
    ///
    /// - Parameter platforms: The images to take from an index, such as `linux/amd64`; if empty, all that exist.
    /// - Throws: `notFound` if an index lacks a manifest that it lists for one of `platforms`, or has none for them.
    public func manifests(
        from root: ImageManifest, in repository: Repository, platforms: [String] = []
    ) async throws -> [ImageManifest] {
        var (found, next, size) = ([root], 0, 0)
        while next < found.count {
            let index = found[next]
            next += 1
            let count = found.count
            for child in index.manifests where child.isFor(platforms) {
                if let manifest = try await manifest(.digest(child.digest), in: repository) {
                    found.append(manifest)
                    size += manifest.bytes.count
                } else if !platforms.isEmpty {
                    throw StatusError(.notFound, "\(repository) lacks the manifest \(child.digest) of its index")
                }
                guard found.count <= 1024, size <= 16 << 20 else {
                    throw StatusError(
                        .requestEntityTooLarge, "an index of \(repository) has over 1024 manifests, or 16 MiB of them")
                }
            }
            guard index.manifests.isEmpty || found.count > count else {
                let wanted = platforms.isEmpty ? "any platform" : platforms.joined(separator: " or ")
                throw StatusError(.notFound, "\(repository)@\(index.digest) has no image for \(wanted)")
            }
        }
        return found.reversed()
    }
}

extension ContentStore {
    /// Copies a manifest with its blobs and the manifests below it. Blobs that exist are skipped, and the tag is
    /// written last, so a copy that was interrupted can be repeated.
    ///
    /// - Parameter platforms: The images to take from an index, such as `linux/amd64`; if empty, all that the source
    ///   has. The index is copied unchanged in any case, so that it keeps its digest.
    public func copy(
        _ root: ImageManifest, from source: any ContentSource, in origin: Repository, to repository: Repository,
        tag: String?, platforms: [String] = [], progress: @escaping TransferProgress = { _, _ in }
    ) async throws {
        for manifest in try await source.manifests(from: root, in: origin, platforms: platforms) {
            for blob in manifest.blobs {
                try await copy(blob, from: source, in: origin, to: repository, progress: progress)
            }
            try await writeManifest(manifest, tag: manifest.digest == root.digest ? tag : nil, in: repository)
        }
    }

    /// Copies a blob unless it exists, in which case there is no progress.
    public func copy(
        _ blob: Descriptor, from source: any ContentSource, in origin: Repository, to repository: Repository,
        progress: @escaping TransferProgress = { _, _ in }
    ) async throws {
        try await writeBlob(blob, in: repository) { offset in
            try await source.readBlob(blob.digest, in: origin, from: offset).counting(from: offset) { chunk, end in
                progress(blob, end)
                return chunk
            }
        }
    }
}

extension AsyncThrowingStream where Element == [UInt8], Failure == any Error {
    /// Returns a stream of the results of `transform`, which receives each chunk and the offset of its end.
    public func counting(
        from offset: Int64, _ transform: @escaping @Sendable (_ chunk: [UInt8], _ end: Int64) -> [UInt8]
    ) -> ByteStream {
        let position = Mutex(offset)
        return ByteStream(unfolding: {
            // All iterators of a stream share its position.
            var chunks = self.makeAsyncIterator()
            guard let chunk = try await chunks.next() else { return nil }
            let end = position.withLock { position in
                position += Int64(chunk.count)
                return position
            }
            return transform(chunk, end)
        })
    }
}

extension Descriptor {
    /// Whether an entry of an index is for one of `platforms`. An entry without a platform is for all.
    public func isFor(_ platforms: [String]) -> Bool {
        guard let platform, !platforms.isEmpty else { return true }
        let parts = ["os", "architecture", "variant"].compactMap { platform[$0]?.stringValue }
        return [parts, Array(parts.prefix(2))].contains { platforms.contains($0.joined(separator: "/")) }
    }
}
