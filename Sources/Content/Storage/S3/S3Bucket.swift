import ContentStore
import CorbelAPI
import Effects
import XML

/// The requests of the S3 API that ``S3Storage`` uses. Keys contain nothing that URLs have to escape.
struct S3Bucket: Sendable {
    /// Copying a part or completing an object may take long.
    private static let timeout = Duration.seconds(300)

    /// The most pages of one list, with a thousand objects each.
    private static let pageLimit = 2000

    let location: S3Location
    let credentials: AWSCredentials
    let http: any HTTPClient
    let time: any TimeSource

    /// Returns the objects whose keys start with `prefix`, sorted; with `onlyFirst`, at most one.
    func list(_ prefix: String, onlyFirst: Bool = false) async throws -> [StoredFile] {
        var files: [StoredFile] = []
        var query = ["list-type": "2", "prefix": location.prefix + prefix, "max-keys": onlyFirst ? "1" : "1000"]
        for _ in 0..<Self.pageLimit where files.count <= Self.pageLimit * 1000 {
            let page = try await send("GET", nil, query: query)
            // An empty list would make every file count as lost.
            guard page.name == "ListBucketResult" else {
                throw StatusError(
                    .serviceUnavailable, "\(location) did not respond with a list: check the bucket's URL")
            }
            files += page.children.filter { $0.name == "Contents" }.compactMap(file(listedAs:))
            guard !onlyFirst, page["IsTruncated"].text == "true", page["NextContinuationToken"].exists else {
                return files.sorted { $0.key < $1.key }
            }
            query["continuation-token"] = page["NextContinuationToken"].text
        }
        throw StatusError(.serviceUnavailable, "the list of the bucket \(location.bucket) does not end")
    }

    private func file(listedAs entry: XMLElement) -> StoredFile? {
        let key = entry["Key"].text
        guard (key.last ?? "/") != "/", let size = Int64(entry["Size"].text), (0...1 << 50).contains(size),
            let modified = Timestamp(rfc3339: entry["LastModified"].text)
        else { return nil }
        return StoredFile(key: String(key.dropFirst(location.prefix.count)), size: size, modified: modified)
    }

    func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        var request = request("GET", key, fields: offset > 0 ? ["range": "bytes=\(offset)-"] : [:])
        request.isBulk = true
        request.idleTimeout = .seconds(60)
        let response = try await http.open(request)
        if response.status == (offset > 0 ? 206 : 200) { return response.body }
        let body = try await response.body.nextChunk() ?? []
        if response.status == 416 { return .empty }
        throw failure(response.status, XMLElement(document: body)["Error"], of: request)
    }

    /// Creates the object `target` from `parts` without downloading them. All parts but the last have at least 5 MiB.
    func concatenate(_ parts: [String], as target: String) async throws {
        let id = try await send("POST", target, query: ["uploads": ""])["UploadId"].text
        do {
            var list = ""
            for (number, part) in zip(1..., parts) {
                let result = try await send(
                    "PUT", target, query: ["partNumber": "\(number)", "uploadId": id],
                    fields: ["x-amz-copy-source": path(of: part)])
                list += "<Part><PartNumber>\(number)</PartNumber><ETag>\(result["ETag"].markup)</ETag></Part>"
            }
            let body = Array("<CompleteMultipartUpload>\(list)</CompleteMultipartUpload>".utf8)
            try await send("POST", target, query: ["uploadId": id], body: body)
        } catch {
            // If this fails too, the bucket's lifecycle rule removes the parts.
            _ = try? await send("DELETE", target, query: ["uploadId": id])
            throw error
        }
    }

    /// Sends a request for an object, or for the bucket if `key` is `nil`, and returns the response's root element.
    @discardableResult
    func send(
        _ method: String, _ key: String?, query: [String: String] = [:], fields: [String: String] = [:],
        body: [UInt8] = []
    ) async throws -> XMLElement {
        let request = request(method, key, query: query, fields: fields, body: body)
        let response = try await http.send(request, limit: 4 << 20)
        // A slow copy has the status 200 even if it fails, and keeps its connection alive with leading spaces.
        let document = XMLElement(document: Array(response.body.drop { $0 <= UInt8(ascii: " ") }))
        guard (200..<300).contains(response.status), !document["Error"].exists else {
            throw failure(response.status, document["Error"], of: request)
        }
        return document.children.first ?? XMLElement()
    }

    private func path(of key: String?) -> String {
        "/\(location.bucket)" + (key.map { "/\(location.prefix)\($0)" } ?? "")
    }

    private func request(
        _ method: String, _ key: String?, query: [String: String] = [:], fields: [String: String] = [:],
        body: [UInt8] = []
    ) -> HTTPRequest {
        let query = FormEncoding.encode(query.sorted { $0.key < $1.key }.map { (name: $0.key, value: $0.value) })
        let headers = credentials.sign(
            method, path: path(of: key), query: query, fields: fields.merging(["host": location.host]) { $1 },
            body: body, service: "s3", at: time.now)
        let url = "\(location.scheme)://\(location.host)\(path(of: key))" + (query.isEmpty ? "" : "?\(query)")
        return HTTPRequest(method, url, headers: headers, body: body, timeout: Self.timeout)
    }

    /// Returns the error for a response. A refusal concerns the hub's credentials, and not those of its client.
    private func failure(_ status: Int, _ error: XMLElement, of request: HTTPRequest) -> StatusError {
        let code = error["Code"].text
        let reason: StatusError.Reason =
            switch status {
            case 404 where code != "NoSuchBucket": .notFound
            case 507: .requestEntityTooLarge
            default: .serviceUnavailable
            }
        return StatusError(
            reason,
            "the bucket \(location) responded to \(request.method) with status \(status) \(code): "
                + (error["Message"].exists ? error["Message"].text : "no message"))
    }
}
