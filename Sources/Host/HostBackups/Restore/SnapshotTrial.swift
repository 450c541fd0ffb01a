import CorbelAPI
import Datastores
import Disruption
import Distributions
import Effects
import HostStateMachine
import HostStorage
import PKI
import Snapshots

/// Proves that the archive of a snapshot can bring its cluster back: it opens, has the cluster's CA, and a scratch
/// datastore serves its objects. Drills and the preparation of a restore both do this.
struct SnapshotTrial: Sendable {
    /// The most copies of the data that are on the disk at once: opened, served, and saved again.
    private static let copies: Int64 = 3

    let effects: HostEffects
    /// The host's address within its site.
    let address: String
    /// Receives the plaintext, which the caller removes.
    let directory: String

    private var content: String { directory + "/content" }
    private var database: String { "\(content)/\(SnapshotArchive.database)" }
    var scratch: String { directory + "/scratch" }
    /// The directory with the snapshot's CAs and keys.
    var credentials: String { "\(content)/\(SnapshotArchive.credentials)" }

    /// Runs the trial, and passes the scratch datastore to `body`, with the prefix of the keys of its objects.
    ///
    /// - Throws: ``HostFailure``.
    func run(
        _ archive: String, with key: AgeKey, of cluster: String,
        then body: @escaping @Sendable (any ScratchDatastore, _ root: String) async throws -> Void = { _, _ in }
    ) async throws {
        try await HostFailure.mapping {
            let snapshot = try await open(archive, with: key)
            guard snapshot.clusterName == cluster else {
                throw HostFailure(.invalid, "the archive is of the cluster \(snapshot.clusterName), not of \(cluster)")
            }
            let source = try await distribution()
            try await requireEncryptionKey(of: source)
            let client = effects.datastore(of: source, at: address)
            try await client.serve(snapshot: database, in: scratch) { datastore in
                guard let root = try await datastore.rootOfObjects() else {
                    throw HostFailure(.invalid, "the snapshot lacks the namespace kube-system")
                }
                try await body(datastore, root)
            }
        }
    }

    /// Removes the copies of the data, and keeps the CAs and keys.
    func removeData() async throws {
        for path in [scratch, database] { try await effects.files.remove(path) }
    }

    /// Leaves the reserve free, because the host's own datastore may use the same disk.
    private func open(_ path: String, with key: AgeKey) async throws -> EtcdSnapshot {
        try await removeData()
        try await effects.files.makeDirectory(directory, mode: 0o700)
        let (free, reserve) = (try await effects.files.freeBytes(at: directory), DiskBudget.reserve)
        let archive = SnapshotArchive(files: effects.files)
        return try await archive.open(path, with: key, into: content) { size in
            guard Self.copies * size > free - reserve else { return }
            throw HostFailure(
                .noSpace,
                "a restore needs \(Self.copies * size) bytes and \(reserve) must stay free, but the disk has \(free)")
        }
    }

    private func requireEncryptionKey(of source: any KubernetesDistribution) async throws {
        let shared = source.joinMaterial.controlPlaneFiles
        guard shared.contains(where: { $0.path == Hardening.encryptionFile }),
            try await !effects.files.exists("\(credentials)/\(Hardening.encryptionFile)")
        else { return }
        throw HostFailure(.invalid, "the archive lacks the key that encrypts the cluster's Secrets")
    }

    /// Returns the distribution that the archive has the most credentials of, since a new host has none installed.
    /// Without the first of them, it would create another CA, which no kubeconfig trusts.
    private func distribution() async throws -> any KubernetesDistribution {
        var best: (distribution: any KubernetesDistribution, count: Int)?
        for candidate in Distributions.all {
            var present: [Bool] = []
            for file in candidate.joinMaterial.controlPlaneFiles {
                present.append(try await effects.files.exists("\(credentials)/\(file.path)"))
            }
            let count = present.count { $0 }
            if present.first == true, count > (best?.count ?? 0) { best = (candidate, count) }
        }
        guard let best else { throw HostFailure(.invalid, "the archive lacks the cluster's CA") }
        return best.distribution
    }
}
