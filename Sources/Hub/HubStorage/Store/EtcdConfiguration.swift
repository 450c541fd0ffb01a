public import Effects
import ResourceStore
import StoreEtcd

/// How a hub connects to etcd.
public struct EtcdConfiguration: Sendable {
    public let address: EtcdAddress
    public let caFile: String?
    private let certificateFile: String?
    private let keyFile: String?

    /// The files are PEM, and their paths absolute. Without a CA and a certificate, the connection does not use TLS.
    public init(_ address: EtcdAddress, caFile: String?, certificateFile: String?, keyFile: String?) {
        self.address = address
        self.caFile = caFile
        self.certificateFile = certificateFile
        self.keyFile = keyFile
    }

    /// Connects to the cluster for the duration of `body`.
    public func connect<Value: Sendable>(
        files: any FileStore, time: any TimeSource, _ body: (EtcdCluster) async throws -> Value
    ) async throws -> Value {
        let httpClient = try await EtcdHTTPClient { try await identity(from: files) }
        let scheme = caFile == nil && certificateFile == nil ? "http" : "https"
        let endpoints = address.members.map { "\(scheme)://\($0)" }
        let cluster = EtcdCluster(
            configuration: .init(endpoints: endpoints, prefix: address.prefix, root: "/"), httpClient: httpClient,
            time: time)
        do {
            let value = try await body(cluster)
            await httpClient.shutdown()
            return value
        } catch {
            await httpClient.shutdown()
            throw error
        }
    }

    private func identity(from files: any FileStore) async throws -> ClientIdentity {
        func pem(_ path: String?) async throws -> [UInt8] {
            guard let path else { return [] }
            return try await files.read(path, limit: 1 << 20)
        }
        return ClientIdentity(
            caBundle: try await pem(caFile), certificate: try await pem(certificateFile),
            privateKey: try await pem(keyFile))
    }
}
