import APICore
public import ContentStore
import Effects
public import OCI

extension RegistryClient {
    /// An upload at the registry, and the number of bytes that it has.
    private struct Upload {
        var location: ServerURL
        var offset: Int64
    }

    /// The bytes in one request. Some registries demand at least 5 MiB.
    private static let chunkSize = 8 << 20
    /// How long a chunk may take, which allows for links of 120 kbit/s.
    private static let chunkTimeout = Duration.seconds(600)
    /// How many attempts in a row may fail without progress.
    private static let attemptLimit = 4

    /// Uploads a blob in chunks. After a transient failure, it pauses, and then sends what the registry lacks.
    public func writeBlob(
        _ blob: Descriptor, in repository: Repository, read: @Sendable (_ offset: Int64) async throws -> ByteStream
    ) async throws {
        var last: Upload?
        var (reached, attempts) = (Int64(0), 0)
        while true {
            do {
                guard try await size(ofBlob: blob.digest, in: repository) == nil else { return }
                var upload = try await open(resuming: last, in: repository)
                defer { last = upload }
                return try await send(try await read(upload.offset), of: blob, to: &upload, in: repository)
            } catch let error as StatusError where error.isTransient {
                let offset = last?.offset ?? 0
                (reached, attempts) = offset > reached ? (offset, 1) : (reached, attempts + 1)
                guard attempts < Self.attemptLimit, let time else { throw error }
                try await time.sleep(for: .seconds(1).doubled(attempts, upTo: .seconds(300)))
            }
        }
    }

    /// Returns the state of an upload at the registry, or a new upload if the registry has nothing of it.
    private func open(resuming upload: Upload?, in repository: Repository) async throws -> Upload {
        if let upload {
            let request = HTTPRequest("GET", upload.location.text)
            let response = try await session.open(request, in: repository, tolerating: [400, 404, 405, 416])
            let end = response.headers("Range").first?.split(separator: "-").last.flatMap { Int64($0) } ?? 0
            // The range `0-0` stands both for one byte and for none.
            if response.isSuccess, (1..<Int64.max).contains(end) {
                return Upload(location: (try? response.location()) ?? upload.location, offset: end + 1)
            }
        }
        let response = try await session.open(HTTPRequest("POST", url(repository, "blobs/uploads/")), in: repository)
        return Upload(location: try response.location(), offset: 0)
    }

    private func send(
        _ stream: ByteStream, of blob: Descriptor, to upload: inout Upload, in repository: Repository
    ) async throws {
        var chunk: [UInt8] = []
        for try await bytes in stream {
            chunk += bytes
            guard upload.offset + Int64(chunk.count) <= blob.size else { break }
            guard chunk.count >= Self.chunkSize else { continue }
            let request = Self.request("PATCH", upload.location.text, chunk, at: upload.offset)
            let response = try await session.open(request, in: repository)
            upload = Upload(location: try response.location(), offset: upload.offset + Int64(chunk.count))
            chunk = []
        }
        try Task.checkCancellation()
        guard upload.offset + Int64(chunk.count) == blob.size else {
            throw StatusError(.badRequest, "the content of the blob \(blob.digest) does not have \(blob.size) bytes")
        }
        let target = upload.location.adding(query: "digest=" + PercentEncoding.encode(blob.digest.description))
        _ = try await session.open(Self.request("PUT", target, chunk, at: upload.offset), in: repository)
    }

    private static func request(_ method: String, _ url: String, _ chunk: [UInt8], at offset: Int64) -> HTTPRequest {
        var headers = [HTTPRequest.Header("Content-Type", MediaType.bytes.description)]
        if !chunk.isEmpty, method == "PATCH" || offset > 0 {
            headers.append(HTTPRequest.Header("Content-Range", "\(offset)-\(offset + Int64(chunk.count) - 1)"))
        }
        return HTTPRequest(method, url, headers: headers, body: chunk, timeout: chunkTimeout, isBulk: true)
    }
}
