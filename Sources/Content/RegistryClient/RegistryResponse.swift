import APICore
import Effects

/// A response of a registry, whose body is not read yet.
struct RegistryResponse: Sendable {
    /// The URL of the request, after redirects.
    let url: ServerURL
    let stream: HTTPStream

    var status: Int { stream.status }
    var isSuccess: Bool { (200..<300).contains(status) }

    func headers(_ name: String) -> [String] {
        stream.headers.filter { $0.name.lowercased() == name.lowercased() }.map(\.value)
    }

    func location() throws(StatusError) -> ServerURL {
        guard let location = headers("Location").first.flatMap(url.resolving) else {
            throw StatusError(.internalError, "\(url.origin) responded with \(status), but without a valid Location")
        }
        return location
    }

    /// The URL of the next page of a list (RFC 8288); `nil` on the last page.
    var nextPage: ServerURL? {
        let link = headers("Link").first { $0.contains("rel=\"next\"") || $0.contains("rel=next") }
        return link.flatMap { url.resolving(String($0.drop { $0 != "<" }.dropFirst().prefix { $0 != ">" })) }
    }

    /// Reads the body. Throws `requestEntityTooLarge` if it has more than `limit` bytes.
    func bytes(limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await chunk in stream.body {
            bytes += chunk
            guard bytes.count <= limit else {
                throw StatusError(.requestEntityTooLarge, "a response of \(url.origin) has more than \(limit) bytes")
            }
        }
        // If its reader is cancelled, a stream ends early and without an error.
        try Task.checkCancellation()
        return bytes
    }
}
