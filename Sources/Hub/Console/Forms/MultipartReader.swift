import APIServer
import CorbelAPI
import WebUI

/// Reads a body of the type `multipart/form-data` (RFC 7578) while it arrives.
actor MultipartReader {
    /// The maximum number of bytes before the file's content.
    private static let maxFieldBytes = 1 << 20
    /// The maximum number of fields before the file. Reading one copies the buffer.
    private static let maxFieldCount = 100
    private static let malformed = StatusError(.badRequest, "the upload is incomplete or malformed")

    private let source: APIRequest.StreamedBody
    private let boundary: [UInt8]
    /// Starts with a line break, so that the first boundary looks like the others.
    private var buffer = Array("\r\n".utf8)
    private var fieldBytes = 0
    private var isFileComplete = false

    init(contentType: String, _ source: @escaping APIRequest.StreamedBody) throws {
        guard let boundary = Self.parameter("boundary", in: contentType), !boundary.isEmpty else {
            throw Self.malformed
        }
        self.boundary = Array("\r\n--\(boundary)".utf8)
        self.source = source
    }

    /// Returns the fields before the first file, and that file; `nil` if the user has chosen none.
    func readUpToFile() async throws -> (fields: FormFields, file: Upload?) {
        var pairs: [(name: String, value: String)] = []
        _ = try await text(before: boundary)
        while pairs.count <= Self.maxFieldCount {
            while buffer.count < 2 { try await fill() }
            if buffer.starts(with: "--".utf8) { return (FormFields(pairs: pairs), nil) }
            let header = try await text(before: Array("\r\n\r\n".utf8))
            guard let name = Self.parameter("name", in: header) else { throw Self.malformed }
            if let fileName = Self.parameter("filename", in: header), !fileName.isEmpty {
                return (FormFields(pairs: pairs), Upload(fileName: fileName) { try await self.nextOfFile() })
            }
            pairs.append((name, try await text(before: boundary)))
        }
        throw StatusError(.requestEntityTooLarge, "the form has more than \(Self.maxFieldCount) fields")
    }

    private func nextOfFile() async throws -> [UInt8]? {
        while !isFileComplete {
            let (bytes, isLast) = try await read(before: boundary)
            isFileComplete = isLast
            if !bytes.isEmpty { return bytes }
        }
        return nil
    }

    private func text(before delimiter: [UInt8]) async throws -> String {
        var text: [UInt8] = []
        while true {
            let (bytes, isLast) = try await read(before: delimiter)
            text += bytes
            fieldBytes += bytes.count + delimiter.count
            guard fieldBytes <= Self.maxFieldBytes else {
                throw StatusError(.requestEntityTooLarge, "the form's fields exceed \(Self.maxFieldBytes) bytes")
            }
            if isLast { return String(repairing: text) }
        }
    }

    /// Returns the next bytes before a delimiter, and whether they reach it. If so, the delimiter is consumed.
    private func read(before delimiter: [UInt8]) async throws -> (bytes: [UInt8], isLast: Bool) {
        while buffer.count < delimiter.count { try await fill() }
        let (buffer, first) = (buffer, delimiter[0])
        // The bytes after this position may be the start of a delimiter whose rest has not arrived.
        let last = buffer.count - delimiter.count
        var end = 0
        while end <= last, buffer[end] != first || !buffer[end...].starts(with: delimiter) { end += 1 }
        self.buffer = Array(buffer[(end <= last ? end + delimiter.count : end)...])
        return (Array(buffer[..<end]), end <= last)
    }

    private func fill() async throws {
        guard let chunk = try await source() else { throw Self.malformed }
        buffer += chunk
    }

    /// Returns a parameter of a header, without quotes. Browsers percent-encode quotes within names.
    private static func parameter(_ name: String, in header: String) -> String? {
        let parts = header.split(separator: "; \(name)=", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2 else { return nil }
        let isQuoted = parts[1].hasPrefix("\"")
        return String(isQuoted ? parts[1].dropFirst().prefix { $0 != "\"" } : parts[1].prefix { $0 != ";" })
    }
}
