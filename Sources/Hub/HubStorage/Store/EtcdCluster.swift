import Effects
public import Logging
import ResourceStore
public import StoreEtcd

/// A connection to an etcd cluster.
public struct EtcdCluster: Sendable {
    var configuration: EtcdStore.Configuration
    let httpClient: EtcdHTTPClient
    let time: any TimeSource

    /// Reloads the client certificate when its files change, until it is cancelled.
    public func reloadCertificate(logger: Logger) async throws {
        try await httpClient.reloadCertificate(time: time, logger: logger)
    }

    /// Returns an unfenced store for reads and writes, but not for watches. Its revisions are etcd's plus `ahead`.
    public func store(ahead: Int64 = 0) async throws -> EtcdStore {
        var configuration = configuration
        configuration.ahead = ahead
        return try await EtcdStore.connect(configuration, httpClient: httpClient, time: time)
    }

    /// Returns the store for a hub that has joined it. Writes are fenced: they fail once the ``HubRecord`` changes.
    public func store(joinedBy joined: HubRecord.Stored) async throws -> EtcdStore {
        var configuration = configuration
        configuration.ahead = joined.record.ahead
        configuration.fence = .init(HubRecord.key, at: joined.servedRevision)
        return try await EtcdStore.connect(configuration, httpClient: httpClient, time: time)
    }
}
