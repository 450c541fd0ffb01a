import CorbelAPI
import Digests
import Effects
import HostStateMachine
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Operating system images")
struct ImageDownloaderTests {
    private static let image = "an operating system"
    private static let digest = SHA256Digest.prefixed(of: Array(image.utf8))
    private static let path = "/var/lib/corbel/images/" + digest.replacing(":", with: "")

    /// Downloads the image into `files` from the hub that `host` reaches, or from a mirror.
    ///
    /// - Parameter server: The mirror's server; `nil` to use the HTTP client of `host`.
    private func download(
        to files: MemoryFiles, of host: TestHost, mirror: String? = nil, server: (any HTTPClient)? = nil
    ) async throws {
        var effects = host.effects
        effects.files = files
        if let server { effects.httpClient = { _ in server } }
        var configuration = host.configuration
        configuration.imageMirror = mirror
        let record = HostRecordFiles(directory: "/var/lib/corbel", files: files)
        let images = ImageDownloader(
            configuration: configuration, effects: effects, record: record, httpClient: { host.httpClient },
            logger: host.logger)
        try await images.download("os:1", digest: Self.digest) { _ in }
    }

    private func host() throws -> TestHost {
        try TestHost { request in
            let offset = request.url.split(separator: "=").last.flatMap { Int($0) } ?? 0
            let rest = Array(Self.image.utf8.dropFirst(offset))
            return HTTPResponse(status: 200, headers: [.init("Content-Length", "\(rest.count)")], body: rest)
        }
    }

    @Test(
        "An image on the disk is downloaded again only if it is corrupt",
        arguments: [image, "an operatimg system"])
    func redownloadsOnlyCorruptImage(present: String) async throws {
        let host = try host()
        let files = MemoryFiles([Self.path: present])
        try await download(to: files, of: host)
        #expect(files.texts[Self.path] == Self.image)
        #expect(host.httpClient.calls.count == (present == Self.image ? 0 : 1))
    }

    @Test("An image that the disk cannot read back is downloaded again")
    func redownloadsUnreadableImage() async throws {
        let host = try host()
        for path in [Self.path, Self.path + ".part"] {
            let files = MemoryFiles([path: Self.image])
            files.damage(path, at: 3)
            if path != Self.path {
                let failure = await #expect(throws: HostFailure.self) { try await download(to: files, of: host) }
                #expect(failure?.kind == .digestMismatch)
            }
            try await download(to: files, of: host)
            #expect(files.texts == [Self.path: Self.image])
        }
    }

    @Test(
        "An image is downloaded from the hub only if the site's mirror cannot provide it",
        arguments: [(200, image, 0), (404, image, 1), (200, "an operatimg system", 1), (nil, image, 1)]
            as [(Int?, String, Int)])
    func prefersMirror(status: Int?, content: String, callsToHub: Int) async throws {
        let mirror = "http://192.0.2.5/corbel/"
        let host = try TestHost { request in
            guard request.url.hasPrefix(mirror) else { return HTTPResponse(status: 200, body: Array(Self.image.utf8)) }
            guard let status else { throw StatusError(.serviceUnavailable, "nothing is listening there") }
            return HTTPResponse(status: status, body: Array(content.utf8))
        }
        let files = MemoryFiles()
        try await download(to: files, of: host, mirror: mirror)
        #expect(files.texts == [Self.path: Self.image])
        #expect(host.httpClient.calls.first?.url == mirror + Self.digest.dropFirst("sha256:".count))
        #expect(host.httpClient.calls.count == 1 + callsToHub)
    }

    @Test("A partial download from the hub resumes there, without trying the mirror again")
    func resumesAtHub() async throws {
        let host = try host()
        let files = MemoryFiles([Self.path + ".part": "an operating"])
        try await download(to: files, of: host, mirror: "http://192.0.2.5/corbel/")
        #expect(files.texts == [Self.path: Self.image])
        #expect(host.httpClient.calls.map(\.url) == ["https://hub.example:7443/images/v1/\(Self.digest)?offset=12"])
    }

    @Test("A copy that a power cut has interrupted starts again")
    func interruptedCopy() async throws {
        let host = try host()
        let files = MemoryFiles([Self.path + ".copy": "an operating"])
        try await download(to: files, of: host, mirror: "http://192.0.2.5/corbel/")
        #expect(files.texts == [Self.path: Self.image])
        #expect(host.httpClient.calls.count == 1)
    }

    /// A server that announces no length and sends ten bytes at a time, almost without end.
    private final class LongHTTPClient: HTTPClient {
        private let pieces = Mutex(0)

        /// How many pieces have been read.
        var sent: Int { pieces.withLock { $0 } }

        func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse { HTTPResponse(status: 404) }

        func open(_ request: HTTPRequest) async throws -> HTTPStream {
            let next: @Sendable () async throws -> [UInt8]? = { [self] in
                let number = pieces.withLock { pieces in
                    pieces += 1
                    return pieces
                }
                return number > 1000 ? nil : Array(repeating: 0, count: 10)
            }
            return HTTPStream(status: 200, body: AsyncThrowingStream(unfolding: next))
        }
    }

    @Test("A mirror that never stops sending does not fill the disk")
    func endlessMirror() async throws {
        let host = try host()
        let server = LongHTTPClient()
        let files = MemoryFiles(freeBytes: HostRecordFiles.reserve + Int64(Self.image.utf8.count))
        try await download(to: files, of: host, mirror: "http://192.0.2.5/corbel/", server: server)
        #expect(server.sent == 2, "there is room for 19 bytes")
        #expect(files.texts == [Self.path: Self.image])
    }

    /// A hub that sends the rest of an image in pieces.
    private struct PieceHTTPClient: HTTPClient {
        let pieces: [[UInt8]]

        func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse { HTTPResponse(status: 404) }

        func open(_ request: HTTPRequest) async throws -> HTTPStream {
            let length = pieces.reduce(0) { $0 + $1.count }
            let body = AsyncThrowingStream<[UInt8], any Error> { continuation in
                for piece in pieces { continuation.yield(piece) }
                continuation.finish()
            }
            return HTTPStream(status: 200, headers: [.init("Content-Length", "\(length)")], body: body)
        }
    }

    @Test("The progress of a resumed download includes the bytes already on disk")
    func progressIncludesExistingBytes() async throws {
        let piece = String(repeating: "a", count: 1 << 20)
        let digest = SHA256Digest.prefixed(of: Array(String(repeating: piece, count: 4).utf8))
        let host = try TestHost()
        let record = HostRecordFiles(directory: "/var/lib/corbel", files: host.files)
        try await host.files.append(record.imagePath(digest) + ".part", Array(piece.utf8), mode: 0o600)
        let httpClient = PieceHTTPClient(pieces: Array(repeating: Array(piece.utf8), count: 3))
        let images = ImageDownloader(
            configuration: host.configuration, effects: host.effects, record: record, httpClient: { httpClient },
            logger: host.logger)
        let percentages = Mutex<[Int]>([])
        try await images.download("os:1", digest: digest) { percent in percentages.withLock { $0.append(percent) } }
        #expect(percentages.withLock { $0 } == [50, 75, 100])
    }

    @Test("A cancelled download keeps the partial image")
    func cancellationKeepsPartialImage() async throws {
        let host = try TestHost()
        let partial = [Self.path + ".part": "an operating"]
        let files = MemoryFiles(partial)
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask {
                await #expect(throws: CancellationError.self) { try await download(to: files, of: host) }
            }
        }
        #expect(files.texts == partial)
    }

    @Test("Reading an image stops when the agent shuts down, and counts as cancelled, not as failed")
    func stopsReadingOnShutdown() async throws {
        let host = try TestHost(files: [Self.path: Self.image])
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask {
                let failure = await #expect(throws: HostFailure.self) {
                    let download = HostAction.Operation.downloadImage(reference: "os:1", digest: Self.digest)
                    _ = try await host.executor.perform(download) { _ in }
                }
                #expect(failure?.kind == .cancelled)
            }
        }
        #expect(host.files.texts == [Self.path: Self.image])
    }

    @Test("The error for an image that the hub does not have names its digest")
    func namesMissingDigest() async throws {
        let host = try TestHost { _ in HTTPResponse(status: 404) }
        let error = await #expect(throws: HostFailure.self) { try await download(to: MemoryFiles(), of: host) }
        #expect(error?.message.contains("the hub has no image \(Self.digest)") == true)
    }

    @Test("An image that does not fit is not downloaded, and its partial file is deleted", arguments: [0, 1])
    func rejectsImageThatDoesNotFit(missing: Int64) async throws {
        let host = try host()
        let partial = "an operating"
        let needed = HostRecordFiles.reserve + Int64(Self.image.utf8.count - partial.utf8.count)
        let files = MemoryFiles([Self.path + ".part": partial], freeBytes: needed - missing)
        let error = await effectError { try await download(to: files, of: host) }
        #expect(error?.code == (missing == 0 ? nil : .noSpace))
        #expect(files.texts == (missing == 0 ? [Self.path: Self.image] : [:]))
    }
}
