import CorbelAPI
import Digests
import Effects
import HostStateMachine
import Logging

/// Downloads images of the operating system, and writes them to the inactive slot.
///
/// An interrupted download resumes at its offset, and the digest of the whole image is checked at the end. Images are
/// processed in chunks, so memory use does not depend on their size.
struct ImageDownloader: Sendable {
    private static let chunkSize = 1 << 20

    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: HostRecordFiles
    /// Returns a client that acts as this host at the hub.
    let httpClient: @Sendable () async throws -> any HTTPClient
    let logger: Logger

    func download(
        _ reference: String, digest: String, progress: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let path = record.imagePath(digest)
        if try await effects.files.exists(path) {
            if try await self.digest(of: path) == digest { return }
            // The file was damaged after the download.
            try await effects.files.remove(path)
        }
        try await record.removeImages(except: digest)
        let partial = path + ".part"
        let downloaded = try await effects.files.entry(at: partial)?.size ?? 0
        // A download from the hub resumes there, so that a broken mirror is not retried after every interruption.
        if downloaded == 0, try await copyFromMirror(digest, progress: progress) { return }
        let url = "\(configuration.hubURL)/images/v1/\(digest)?offset=\(downloaded)"
        let request = HTTPRequest("GET", url, timeout: .seconds(60), idleTimeout: .seconds(60), isBulk: true)
        let stream = try await httpClient().open(request)
        guard stream.status != 404 else {
            throw HostFailure(
                .notFound,
                "the hub has no image \(digest); put it into its images directory (docs/how-to/prepare-hosts.md)")
        }
        guard stream.status == 200 else {
            throw HostFailure(.network, "the hub returned status \(stream.status) for image \(digest)")
        }
        do {
            try await save(stream, to: partial, after: downloaded, progress: progress)
        } catch let error as EffectError where error.code == .noSpace {
            // Free the space for other programs.
            try await effects.files.remove(partial)
            throw error
        }
        let found = try await self.digest(of: partial)
        guard found == digest else {
            try await effects.files.remove(partial)
            throw HostFailure(.digestMismatch, "\(reference) \(Self.problem(found, expected: digest))")
        }
        try await effects.files.rename(partial, to: path)
    }

    /// Copies the image from the site's mirror. Returns `false` if there is no mirror, or if anything is wrong with it:
    /// the hub has the image too.
    private func copyFromMirror(_ digest: String, progress: (Int) async -> Void) async throws -> Bool {
        guard let mirror = configuration.imageMirror else { return false }
        let path = record.imagePath(digest)
        let copy = path + ".copy"
        // A power cut may have interrupted an earlier attempt.
        try await effects.files.remove(copy)
        do {
            // The names are those of the hub's images directory.
            let url = mirror + digest.dropFirst("sha256:".count)
            let request = HTTPRequest("GET", url, timeout: .seconds(60), idleTimeout: .seconds(60), isBulk: true)
            let stream = try await effects.httpClient(ClientIdentity(caBundle: [])).open(request)
            guard stream.status == 200 else { throw EffectError(.notFound, "\(url) returned status \(stream.status)") }
            try await save(stream, to: copy, after: 0, progress: progress)
            let found = try await self.digest(of: copy)
            guard found == digest else {
                throw EffectError(.corrupt, "\(url) \(Self.problem(found, expected: digest))")
            }
            try await effects.files.rename(copy, to: path)
            return true
        } catch {
            try await effects.files.remove(copy)
            try Task.checkCancellation()
            logger.notice(
                "the image mirror failed; downloading from the hub",
                metadata: ["digest": "\(digest)", "error": "\(error)"])
            return false
        }
    }

    /// Appends the image to a file in large chunks, since each append is flushed to disk.
    ///
    /// - Parameter downloaded: The number of bytes already in the file. They count as progress.
    private func save(
        _ stream: HTTPStream, to path: String, after downloaded: Int, progress: (Int) async -> Void
    ) async throws {
        let remaining = stream.headers.first { $0.name.lowercased() == "content-length" }.flatMap { Int($0.value) } ?? 0
        let free = try await record.freeBytes()
        let room = free - HostRecordFiles.reserve
        guard Int64(remaining) <= room else {
            throw EffectError(
                .noSpace,
                "the image needs another \(remaining) bytes and \(HostRecordFiles.reserve) must stay free, but the "
                    + "disk has only \(free)")
        }
        var received = downloaded
        var chunk: [UInt8] = []
        do {
            for try await bytes in stream.body {
                chunk += bytes
                received += bytes.count
                // A server that announces no length might never stop.
                guard Int64(received - downloaded) <= room else {
                    throw EffectError(
                        .noSpace, "the server sends more than the \(room) bytes that the disk has room for")
                }
                guard chunk.count >= Self.chunkSize else { continue }
                try await effects.files.append(path, chunk, mode: 0o600)
                chunk.removeAll(keepingCapacity: true)
                if remaining > 0 { await progress(received * 100 / (downloaded + remaining)) }
            }
            // The stream of a cancelled reader ends early and without an error.
            try Task.checkCancellation()
        } catch {
            // Save the partial chunk, so that a link that breaks during every chunk still makes progress.
            try await effects.files.append(path, chunk, mode: 0o600)
            throw error
        }
        try await effects.files.append(path, chunk, mode: 0o600)
    }

    /// Returns the digest of a file; `nil` if the disk cannot read it. After a power cut, that may last until the file
    /// is written again.
    private func digest(of path: String) async throws -> String? {
        var sum = SHA256Digest()
        do {
            try await forEachChunk(of: path) { chunk, _ in sum.update(chunk) }
        } catch let error as EffectError where error.code == .ioError {
            return nil
        }
        return sum.prefixed
    }

    /// Describes a digest mismatch.
    private static func problem(_ digest: String?, expected: String) -> String {
        digest.map { "has the digest \($0), expected \(expected)" } ?? "cannot be read back from the disk"
    }

    func writeSlot(
        digest: String, version: String, progress: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let path = record.imagePath(digest)
        guard let size = try await effects.files.entry(at: path)?.size else {
            throw HostFailure(.notFound, "image \(digest) has not been downloaded")
        }
        let image = SlotImage(version: version, digest: digest, byteCount: Int64(size))
        let writer = try await effects.slots.openInactiveSlot(for: image)
        do {
            try await forEachChunk(of: path, from: try await writer.durableBytes()) { chunk, end in
                try await writer.write(chunk)
                await progress(Int(end) * 100 / max(1, size))
            }
            try await writer.finish()
        } catch {
            await writer.close()
            throw error
        }
    }

    /// Calls `body` with each chunk of a file and its end offset. Checks for cancellation in between, since an image
    /// takes minutes and a shutdown leaves only seconds.
    private func forEachChunk(
        of path: String, from start: Int64 = 0, _ body: (_ chunk: [UInt8], _ end: Int64) async throws -> Void
    ) async throws {
        var offset = start
        while true {
            try Task.checkCancellation()
            let chunk = try await effects.files.read(path, at: offset, count: Self.chunkSize)
            if chunk.isEmpty { return }
            offset += Int64(chunk.count)
            try await body(chunk, offset)
        }
    }
}
