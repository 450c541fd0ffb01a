import CorbelAPI
import Effects
import HostStateMachine
import Logging
import PKI

/// Downloads images of the operating system, and writes them to the inactive slot.
///
/// An interrupted download resumes at its offset, and the digest of the whole image is checked at the end. Images are
/// processed in pieces, so memory use does not depend on their size.
struct ImageDownloader: Sendable {
    private static let chunk = 1 << 20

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
        let present = try await effects.files.entry(at: partial)?.size ?? 0
        // What the hub has begun, it completes: a useless mirror is not asked again after each interruption.
        if present == 0, try await copyFromMirror(digest, progress: progress) { return }
        let url = "\(configuration.hubURL)/images/v1/\(digest)?offset=\(present)"
        let request = HTTPRequest("GET", url, timeout: .seconds(60), idleTimeout: .seconds(60), isBulk: true)
        let stream = try await httpClient().open(request)
        guard stream.status != 404 else {
            throw HostFailure(
                .notFound, "the hub has no image \(digest); put it into its images directory (docs/hosts.md)")
        }
        guard stream.status == 200 else {
            throw HostFailure(.network, "the image \(digest): the hub answered \(stream.status)")
        }
        do {
            try await save(stream, to: partial, after: present, progress: progress)
        } catch let error as EffectError where error.code == .noSpace {
            // Leave the rest of the disk to the other programs that write to it.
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
            let stream = try await effects.httpClient(ClientIdentity(authorities: [])).open(request)
            guard stream.status == 200 else { throw EffectError(.notFound, "\(url) answered \(stream.status)") }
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
            logger.notice("the image \(digest) comes from the hub, not from the site's mirror: \(error)")
            return false
        }
    }

    /// Appends the image to a file in large pieces, since each append is flushed to disk.
    ///
    /// - Parameter present: The number of bytes already in the file. They count as progress.
    private func save(
        _ stream: HTTPStream, to path: String, after present: Int, progress: (Int) async -> Void
    ) async throws {
        let rest = stream.headers.first { $0.name.lowercased() == "content-length" }.flatMap { Int($0.value) } ?? 0
        let free = try await record.freeBytes()
        let room = free - HostRecordFiles.reserve
        guard Int64(rest) <= room else {
            throw EffectError(
                .noSpace,
                "the image needs another \(rest) bytes and \(HostRecordFiles.reserve) must stay free, but the disk "
                    + "has only \(free)")
        }
        var received = present
        var piece: [UInt8] = []
        do {
            for try await bytes in stream.body {
                piece += bytes
                received += bytes.count
                // A server that announces no length might never stop.
                guard Int64(received - present) <= room else {
                    throw EffectError(
                        .noSpace, "the server sends more than the \(room) bytes that the disk has room for")
                }
                guard piece.count >= Self.chunk else { continue }
                try await effects.files.append(path, piece, mode: 0o600)
                piece.removeAll(keepingCapacity: true)
                if rest > 0 { await progress(received * 100 / (present + rest)) }
            }
            // The stream of a cancelled reader ends early and without an error.
            try Task.checkCancellation()
        } catch {
            // Save the partial piece too, so that a link that breaks within every piece still makes progress.
            try await effects.files.append(path, piece, mode: 0o600)
            throw error
        }
        try await effects.files.append(path, piece, mode: 0o600)
    }

    /// Returns the digest of a file; `nil` if the disk cannot read it. After a power cut, that may last until the file
    /// is written again.
    private func digest(of path: String) async throws -> String? {
        var sum = SHA256Digest()
        do {
            try await forEachPiece(of: path) { piece, _ in sum.update(piece) }
        } catch let error as EffectError where error.code == .ioError {
            return nil
        }
        return "sha256:" + sum.hexadecimal
    }

    /// Says what is wrong with an image that does not have the expected digest.
    private static func problem(_ digest: String?, expected: String) -> String {
        digest.map { "has the digest \($0), expected \(expected)" } ?? "cannot be read back from the disk"
    }

    func writeSlot(
        digest: String, version: String, progress: @escaping @Sendable (Int) async -> Void
    ) async throws {
        let path = record.imagePath(digest)
        guard let size = try await effects.files.entry(at: path)?.size else {
            throw HostFailure(.notFound, "the image \(digest) is not on this host")
        }
        let image = SlotImage(version: version, digest: digest, byteCount: Int64(size))
        let writer = try await effects.slots.openInactiveSlot(for: image)
        do {
            try await forEachPiece(of: path, from: try await writer.durableBytes()) { piece, end in
                try await writer.write(piece)
                await progress(Int(end) * 100 / max(1, size))
            }
            try await writer.finish()
        } catch {
            await writer.close()
            throw error
        }
    }

    /// Calls `body` with each piece of a file and its end offset. Checks for cancellation in between, since an image
    /// takes minutes and a shutdown leaves only seconds.
    private func forEachPiece(
        of path: String, from start: Int64 = 0, _ body: (_ piece: [UInt8], _ end: Int64) async throws -> Void
    ) async throws {
        var offset = start
        while true {
            try Task.checkCancellation()
            let piece = try await effects.files.read(path, at: offset, count: Self.chunk)
            if piece.isEmpty { return }
            offset += Int64(piece.count)
            try await body(piece, offset)
        }
    }
}
