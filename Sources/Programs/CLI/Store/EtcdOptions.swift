import ArgumentParser
import Hub
import CorbelAPI
import Effects
import Logging
import ResourceStore
import StoreEtcd

/// The options for a hub's connection to etcd.
struct EtcdOptions: ParsableArguments {
    @Option(
        name: .customLong("store-ca"), help: "A PEM file with the certificate authority of the etcd members.",
        completion: .file())
    var authority: String?

    @Option(
        name: .customLong("store-cert"), help: "A PEM file with the certificate that this hub presents to etcd.",
        completion: .file())
    var certificate: String?

    @Option(
        name: .customLong("store-key"), help: "A PEM file with the key of --store-cert.",
        completion: .file())
    var key: String?

    private var usesTLS: Bool { authority != nil || certificate != nil }

    func validate() throws {
        guard (certificate == nil) == (key == nil) else {
            throw ValidationError("--store-cert and --store-key: each requires the other")
        }
    }

    /// - Throws: A `ValidationError` if the hub's keys would cross a network unencrypted.
    func validate(_ address: EtcdAddress, option: String) throws {
        guard usesTLS || address.isLocal else {
            throw ValidationError(
                "\(option): \"\(address.text)\" is not local, and the store contains the hub's keys: pass "
                    + "--store-ca, and --store-cert with --store-key")
        }
    }

    /// Connects to a cluster for the duration of `body`.
    func withCluster<Result: Sendable>(
        _ address: EtcdAddress, in context: CommandContext, _ body: (EtcdCluster) async throws -> Result
    ) async throws -> Result {
        let httpClient = try await EtcdHTTPClient { try await identity(in: context) }
        let endpoints = address.members.map { "\(usesTLS ? "https" : "http")://\($0)" }
        let cluster = EtcdCluster(
            configuration: .init(endpoints: endpoints, prefix: address.prefix, root: "/"), httpClient: httpClient,
            time: context.time)
        do {
            let result = try await body(cluster)
            await httpClient.shutdown()
            return result
        } catch {
            await httpClient.shutdown()
            throw error
        }
    }

    private func identity(in context: CommandContext) async throws -> ClientIdentity {
        func pem(_ path: String?) async throws -> [UInt8] {
            guard let path else { return [] }
            return try await context.files.read(context.absolute(path), limit: 1 << 20)
        }
        return ClientIdentity(
            authorities: try await pem(authority), certificate: try await pem(certificate),
            privateKey: try await pem(key))
    }
}

/// A connection to an etcd cluster.
struct EtcdCluster: Sendable {
    fileprivate var configuration: EtcdStore.Configuration
    fileprivate let httpClient: EtcdHTTPClient
    fileprivate let time: any TimeSource

    /// Keeps up with the files of the certificate, which expires and is renewed, until it is cancelled.
    func followFiles(logger: Logger) async throws { try await httpClient.followFiles(time: time, logger: logger) }

    /// Returns the store, with revisions that are `ahead` of etcd's, for reading and writing. Its watches are silent.
    func store(ahead: Int64 = 0) async throws -> EtcdStore {
        var configuration = configuration
        configuration.ahead = ahead
        return try await EtcdStore.connect(configuration, httpClient: httpClient, time: time)
    }

    /// Returns the store for a hub that has joined it, which can write as long as the record does not change.
    func store(joinedBy found: HubRecord.Found) async throws -> EtcdStore {
        var configuration = configuration
        configuration.ahead = found.record.ahead
        configuration.fence = .init(HubRecord.key, at: found.servedRevision)
        return try await EtcdStore.connect(configuration, httpClient: httpClient, time: time)
    }
}
