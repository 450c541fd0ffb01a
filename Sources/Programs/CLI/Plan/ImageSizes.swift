import CorbelAPI
import Effects
import Revisions

/// The availability and the sizes of images, according to the server that stores them. Each image is looked up once.
struct ImageSizes {
    private let connection: Connection
    private var known: [String: HTTPResponse] = [:]

    init(_ connection: Connection) { self.connection = connection }

    /// Returns the size of a revision's operating-system image; `nil` if the server does not have it, or not yet.
    mutating func byteCount(of revision: ClusterRevision) async throws -> Int64? {
        guard let reply = try await reply(for: revision), reply.status == 200 else { return nil }
        return reply.header("Content-Length").flatMap { Int64($0) }
    }

    /// Whether the server reports that it does not have the image.
    mutating func isMissing(of revision: ClusterRevision) async throws -> Bool {
        try await reply(for: revision)?.status == 404
    }

    private mutating func reply(for revision: ClusterRevision) async throws -> HTTPResponse? {
        guard let digest = ImageDigest.of(reference: revision.osImage) else { return nil }
        if let reply = known[digest] { return reply }
        let reply = try await connection.httpClient.send(
            HTTPRequest("HEAD", "\(connection.server)/images/v1/\(digest)"), limit: 0)
        known[digest] = reply
        return reply
    }
}
