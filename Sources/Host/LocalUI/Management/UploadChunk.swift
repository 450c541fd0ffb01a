import APIServer
import CorbelAPI
import HTML
import WebUI

/// A part of a file, as `upload.js` posts it.
public struct UploadChunk: Sendable {
    /// The length of all chunks but the last, in bytes.
    static let length: Int64 = 1 << 20

    /// Empty to find out where to continue.
    public let bytes: [UInt8]
    public let offset: Int64
    /// Tells the file from others, by its name and time. Another file replaces an unfinished one.
    public let file: String
    /// The size of the whole file in bytes.
    public let size: Int64

    /// - Throws: `invalid` unless the bytes are within a file that is not empty.
    public init(_ bytes: [UInt8], at offset: Int64, of file: String, size: Int64) throws {
        guard size > 0 else { throw StatusError(.invalid, "The file is empty. Choose another one.") }
        guard offset >= 0, offset <= size - Int64(bytes.count) else {
            throw StatusError(.invalid, "offset: \(bytes.count) bytes at \(offset) are not within \(size) bytes")
        }
        self.bytes = bytes
        self.offset = offset
        self.file = file
        self.size = size
    }
}

/// A page that takes one file, in chunks. The audit log gets its start, its end and its failures.
struct UploadPage: Sendable {
    let path: String
    let title: String
    let hint: String
    /// Stores a chunk, and returns the offset of the next one.
    let store: @Sendable (UploadChunk) async throws -> Int64

    var route: LocalRoute { LocalRoute(path: path, page: page, action: title, submit: submit) }

    private func page(_ context: LocalContext) async throws -> LocalResponse {
        let field = context.form.file("file", "File", hint: hint)
        return .page(title, subtitle: "After an interruption, choose the same file: the upload continues.") {
            context.form.html(submit: "Upload", cancel: ClusterPages.path) { HTML.card { field } }
        }
    }

    private func submit(_ context: LocalContext) async throws -> LocalResponse {
        let query = context.query
        guard let file = query["file"], let offset = Int64(query["offset"] ?? ""), let size = Int64(query["size"] ?? "")
        else { throw FormError("Choose a file. The upload needs JavaScript.", field: "file") }
        let chunk = try UploadChunk(context.request.body, at: offset, of: file, size: size)
        let next = try await store(chunk)
        let json: JSONValue = [
            "offset": .integer(next), "length": .integer(UploadChunk.length), "next": .string(ClusterPages.path),
        ]
        var response = LocalResponse(body: .file(name: nil, type: "application/json", content: json.encoded))
        response.notice = next == size ? "Received \(file)." : "Receiving \(file) from byte \(next) of \(size)."
        response.isAudited = next == size || chunk.bytes.isEmpty
        return response
    }
}
