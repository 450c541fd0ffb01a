import CorbelAPI
public import Effects
import Networking
public import Storage

/// The S3-compatible bucket that holds the registry, or backups. All paths are absolute.
public struct BucketConfiguration: Sendable {
    let location: S3Location
    let credentialsFile: String?
    let caFile: String?
    let environment: [String: String]
    /// What the two files would contain, for a bucket that is configured through the API.
    var credentials: [UInt8] = [], caBundle: [UInt8] = []

    /// - Parameters:
    ///   - credentialsFile: A file with the variables of `AWSCredentials`; without it, they come from `environment`.
    ///   - caFile: The CA bundle of the server; `nil` for the system's trust store.
    public init(_ location: S3Location, credentialsFile: String?, caFile: String?, environment: [String: String]) {
        self.location = location
        self.credentialsFile = credentialsFile
        self.caFile = caFile
        self.environment = environment
    }

    /// Returns the storage. Throws if a file cannot be read, or if the bucket is unreachable or refuses the key.
    public func open(files: any FileReader, time: any TimeSource) async throws -> S3Storage {
        func read(_ path: String?) async throws -> [UInt8] {
            guard let path else { return [] }
            return try await files.read(path, limit: 1 << 20)
        }
        let credentials = try AWSCredentials(
            environment: environment,
            file: String(repairing: try await read(credentialsFile) + self.credentials))
        let http = try TLSHTTPClient(ClientIdentity(caBundle: try await read(caFile) + caBundle), usesHTTP2: false)
        let storage = S3Storage(location, credentials: credentials, http: http, time: time)
        _ = try await storage.file("blobs")
        return storage
    }
}
