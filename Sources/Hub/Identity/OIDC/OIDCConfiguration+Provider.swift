import CorbelAPI
public import Effects
public import Logging
import Networking

extension OIDCConfiguration {
    /// Reads the client secret and the CA bundle, and returns the provider.
    ///
    /// - Throws: `invalid` if a file is empty or malformed.
    public func provider(files: any FileStore, time: any TimeSource, logger: Logger) async throws -> OIDCProvider {
        var configuration = self
        if let clientSecretFile {
            let secret = try await files.read(clientSecretFile, limit: 1 << 16)
            configuration.clientSecret = String(repairing: secret).trimmingLineEnd
            guard !configuration.clientSecret.isEmpty else {
                throw StatusError(.invalid, "--oidc-client-secret-file: \(clientSecretFile) is empty")
            }
        }
        return OIDCProvider(configuration, httpClient: try await httpClient(files), time: time, logger: logger)
    }

    private func httpClient(_ files: any FileStore) async throws -> TLSHTTPClient {
        guard let caFile else { return try TLSHTTPClient(ClientIdentity()) }
        let caBundle = try await files.read(caFile, limit: 1 << 20)
        // With an empty bundle, the client would trust the system's CAs.
        guard !caBundle.isEmpty else { throw StatusError(.invalid, "--oidc-ca-file: \(caFile) is empty") }
        do {
            return try TLSHTTPClient(ClientIdentity(caBundle: caBundle))
        } catch let error as StatusError {
            throw StatusError(.invalid, "--oidc-ca-file: \(error.message)")
        }
    }
}
