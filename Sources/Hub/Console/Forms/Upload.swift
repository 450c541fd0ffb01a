import CorbelAPI

/// A file that the browser is sending. It is read once, from start to end, and may be of any size.
struct Upload: Sendable {
    /// The name that the browser has given. It is untrusted.
    let fileName: String
    /// Returns the next bytes; `nil` at the end. Only the task that handles the request may call it.
    let next: @Sendable () async throws -> [UInt8]?

    /// Returns the whole file.
    ///
    /// - Throws: `requestEntityTooLarge` if it has more than `limit` bytes.
    func bytes(limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let chunk = try await next() {
            bytes += chunk
            guard bytes.count <= limit else {
                throw StatusError(.requestEntityTooLarge, "the file has more than the \(limit) bytes that are allowed")
            }
        }
        return bytes
    }
}
