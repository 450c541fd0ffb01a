public import CorbelAPI
public import Effects

/// The API through which a control-plane host gives the hub its snapshots.
///
///     PUT     /snapshots/v1alpha1/NAME            the EtcdSnapshot -> {"offset"?}
///     PATCH   /snapshots/v1alpha1/NAME?offset=N   the next bytes of its archive -> {"offset"?}
///     DELETE  /snapshots/v1alpha1/NAME            confirms that the site has deleted it
///
/// A response has an `offset` as long as the hub needs more of the archive.
public struct HubSnapshots: Sendable {
    public static let pathPrefix = "/snapshots/v1alpha1/"
    private static let chunkSize = 1 << 20

    private let url: String
    private let http: any HTTPClient

    /// - Parameter http: A client that acts as the host.
    public init(url: String, http: any HTTPClient) {
        self.url = url
        self.http = http
    }

    /// Creates or updates the hub's EtcdSnapshot.
    public func report(_ snapshot: EtcdSnapshot) async throws {
        _ = try await send("PUT", snapshot.name, snapshot.json.encoded)
    }

    /// Reports a snapshot, and copies the archive at `path` to the hub's registry. An interrupted copy resumes.
    ///
    /// - Throws: `conflict` if the hub expects the archive in a bucket.
    public func upload(_ snapshot: EtcdSnapshot, from path: String, files: any FileReader) async throws {
        var next = try await send("PUT", snapshot.name, snapshot.json.encoded)
        while let offset = next {
            let chunk = try await files.read(path, at: offset, count: Self.chunkSize)
            next = try await send("PATCH", "\(snapshot.name)?offset=\(offset)", chunk)
            guard next ?? .max > offset else { throw StatusError(.conflict, "the upload makes no progress") }
        }
    }

    public func confirmDeletion(of name: String) async throws { _ = try await send("DELETE", name, []) }

    private func send(_ method: String, _ path: String, _ body: [UInt8]) async throws -> Int64? {
        let request = HTTPRequest(
            method, url + Self.pathPrefix + path, body: body, timeout: .seconds(300), isBulk: method == "PATCH")
        let response = try await http.send(request, limit: 64 << 10)
        guard let json = try? JSONValue(parsing: response.body) else {
            throw StatusError(.serviceUnavailable, "the response from \(url) has status \(response.status) and no JSON")
        }
        guard (200..<300).contains(response.status) else { throw StatusError(json: json) }
        return json["offset"]?.intValue.map { Int64($0) }
    }
}
