import ClusterControllers
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import Networking
import Operations
import PKI
import RegistryClient
import Reports
import ResourceClient
import Snapshots

/// Finds the archives and the key from which `corbel cluster restore` imports a snapshot.
struct ArchiveFinder {
    let cluster: String
    let connection: Connection
    let context: CommandContext

    var importer: SnapshotImporter {
        SnapshotImporter(
            of: EdgeCluster.key(namespace: connection.namespace, name: cluster), client: connection.client,
            registry: connection.registry, format: SnapshotArchive(files: context.files))
    }

    /// Returns `nil` if there is nothing to import.
    ///
    /// - Parameter location: A file or the URL of a bucket; `nil` for the snapshots that the hub lists.
    func archivesToImport(from location: String?) async throws -> [ArchiveCopy]? {
        let (client, namespace) = (connection.client, connection.namespace)
        if let location {
            if location.contains("://") { return try await bucket(location).archives(of: cluster, in: namespace) }
            return [try await ArchiveCopy(path: context.absolute(location), files: context.files)]
        }
        let existing = try await client.find(EdgeCluster.self, namespace: namespace, name: cluster)
        guard existing?.awaitsRestore ?? true else { return nil }
        let source = connection.snapshotSource(time: context.time)
        let archives = try await client.list(EtcdSnapshot.self, namespace: namespace, ofCluster: cluster).newestFirst(
            of: cluster
        )
        .compactMap(source.archive(of:))
        guard archives.isEmpty else { return archives }
        throw UserFacingError(
            "the project \(namespace) has neither a running cluster \(cluster) nor a stored snapshot of it",
            hint: "check the name, or pass its archive or its bucket with --from")
    }

    /// Returns the user's key, or else the hub's.
    func identity(_ own: String?) async throws -> AgeIdentity {
        var text = own
        if own == nil {
            let key = Secret.key(namespace: connection.namespace, name: ObjectName.snapshotKey(cluster))
            text = try await connection.client.find(key).flatMap { Secret($0).snapshotIdentity }
        }
        if let identity = text.flatMap({ AgeIdentity($0) }) { return identity }
        throw UserFacingError(
            own == nil ? "the hub has no key for the snapshots of \(cluster)" : "--key: the key has a wrong checksum",
            hint: "pass the file with the private key: --key FILE")
    }

    private func bucket(_ url: String) async throws -> BucketSnapshots {
        var entries = context.environment.filter { $0.key.hasPrefix("AWS_") }.mapValues { Array($0.utf8) }
        guard entries["AWS_ACCESS_KEY_ID"] != nil, entries["AWS_SECRET_ACCESS_KEY"] != nil else {
            throw UserFacingError(
                "--from \(url): the bucket needs credentials",
                hint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment")
        }
        if let path = context.environment["AWS_CA_BUNDLE"] {
            entries["ca.crt"] = try await context.files.read(context.absolute(path), limit: 1 << 20)
        }
        var secret = Secret(json: [:])
        secret.encodedData = entries.mapValues { Base64.encode($0) }
        return try BucketSnapshots(SnapshotBucket { $0.url = url }, secret: secret, time: context.time)
    }
}

extension Connection {
    /// Reads the archives of the project's snapshots, and the credentials of their buckets from the hub.
    func snapshotSource(time: any TimeSource) -> SnapshotSource {
        SnapshotSource(hub: registry) { bucket in
            let key = Secret.key(namespace: namespace, name: bucket.credentialsFrom?.name ?? "")
            return try BucketSnapshots(bucket, secret: Secret(try await client.get(key)), time: time)
        }
    }
}

extension BucketSnapshots {
    fileprivate init(_ bucket: SnapshotBucket, secret: Secret, time: any TimeSource) throws {
        try self.init(bucket, secret: secret, time: time) { identity, _ in try TLSHTTPClient(identity, usesHTTP2: false)
        }
    }
}
