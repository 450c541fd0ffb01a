import ContentStore
import CorbelAPI
import Effects

/// The requests of the S3 API that the registry uses. Keys contain nothing that URLs or XML have to escape.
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
            files += page.elements("Contents").compactMap(file(listedAs:))
            guard !onlyFirst, page.elements("IsTruncated") == ["true"],
                let token = page.elements("NextContinuationToken").first
            else { return files.sorted { $0.key < $1.key } }
            query["continuation-token"] = String(token).replacing("&amp;", with: "&")
        }
        throw StatusError(.serviceUnavailable, "the list of the bucket \(location.bucket) does not end")
    }

    private func file(listedAs entry: Substring) -> StoredFile? {
        guard let key = entry.elements("Key").first, key.last != "/",
            let size = entry.elements("Size").first.flatMap({ Int64($0) }), (0...1 << 50).contains(size),
            let modified = entry.elements("LastModified").first.flatMap({ Timestamp(rfc3339: String($0)) })
        else { return nil }
        return StoredFile(key: String(key.dropFirst(location.prefix.count)), size: size, modified: modified)
    }

    func read(_ key: String, from offset: Int64) async throws -> ByteStream {
        var request = request("GET", key, fields: offset > 0 ? ["range": "bytes=\(offset)-"] : [:])
        (request.isBulk, request.idleTimeout) = (true, .seconds(60))
        let response = try await http.open(request)
        if response.status == (offset > 0 ? 206 : 200) { return response.body }
        let body = try await response.body.nextChunk() ?? []
        if response.status == 416 { return .empty }
        throw failure(response.status, String(repairing: body)[...], of: request)
    }

    /// Creates the object `target` from `parts` without downloading them. All parts but the last have at least 5 MiB.
    func concatenate(_ parts: [String], as target: String) async throws {
        let id = String(try await send("POST", target, query: ["uploads": ""]).elements("UploadId").first ?? "")
        do {
            var list = ""
            for (number, part) in zip(1..., parts) {
                let result = try await send(
                    "PUT", target, query: ["partNumber": "\(number)", "uploadId": id],
                    fields: ["x-amz-copy-source": path(of: part)])
                let tag = result.elements("ETag").first ?? ""
                list += "<Part><PartNumber>\(number)</PartNumber><ETag>\(tag)</ETag></Part>"
            }
            let body = Array("<CompleteMultipartUpload>\(list)</CompleteMultipartUpload>".utf8)
            try await send("POST", target, query: ["uploadId": id], body: body)
        } catch {
            // If this fails too, the bucket's lifecycle rule removes the parts.
            _ = try? await send("DELETE", target, query: ["uploadId": id])
            throw error
        }
    }

    /// Sends a request for an object, or for the bucket if `key` is `nil`, and returns the body of the response.
    @discardableResult
    func send(
        _ method: String, _ key: String?, query: [String: String] = [:], fields: [String: String] = [:],
        body: [UInt8] = []
    ) async throws -> Substring {
        let request = request(method, key, query: query, fields: fields, body: body)
        let response = try await http.send(request, limit: 4 << 20)
        let text = String(repairing: response.body)[...]
        // A copy that fails after it has started has the status 200.
        guard (200..<300).contains(response.status), text.elements("Error").isEmpty else {
            throw failure(response.status, text, of: request)
        }
        return text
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
    private func failure(_ status: Int, _ body: Substring, of request: HTTPRequest) -> StatusError {
        let code = body.elements("Code").first ?? ""
        let reason: StatusError.Reason =
            switch status {
            case 404 where code != "NoSuchBucket": .notFound
            case 507: .requestEntityTooLarge
            default: .serviceUnavailable
            }
        return StatusError(
            reason,
            "the bucket \(location) responded to \(request.method) with status \(status) \(code): "
                + String(body.elements("Message").first ?? "no message"))
    }
}

extension Substring {
    /// Returns the content of the XML elements with this name, which have no attributes.
    fileprivate func elements(_ name: String) -> [Substring] {
        utf8.split(separator: "<\(name)>".utf8, omittingEmptySubsequences: false).dropFirst().map { rest in
            Substring(rest[..<(rest.firstRange(of: "</\(name)>".utf8)?.lowerBound ?? rest.endIndex)])
        }
    }
}
