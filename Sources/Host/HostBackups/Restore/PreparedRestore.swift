import CorbelAPI
import Datastores
public import Distributions
public import Effects
public import HostStateMachine
public import HostStorage
public import PKI
import VolumeBackups

/// What a host has prepared to start a cluster from. It survives a reset and a reboot.
///
///     restore/ID/archive.tar.gz.age   the download, until the preparation is complete
///     restore/ID/content/pki/      the cluster's CAs and keys
///     restore/ID/datastore.db      the snapshot without its ``ObsoleteKeys``
///     restore/ID/prepared          the agent's version, written last; empty from 0.1.0
public struct PreparedRestore: Sendable {
    let id: String
    private let directory: String
    private let trial: SnapshotTrial

    private var effects: HostEffects { trial.effects }
    private var snapshot: String { directory + "/datastore.db" }
    private var marker: String { directory + "/prepared" }
    private var download: String { directory + "/archive.tar.gz.age" }

    /// - Throws: ``HostFailure`` (`invalid`) if the ID is not a UID.
    public init(id: String, configuration: AgentConfiguration, effects: HostEffects) throws {
        guard !id.isEmpty, id.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "-" }) else {
            throw HostFailure(.invalid, "\"\(id)\" is not the ID of a restore")
        }
        self.id = id
        directory = "\(Self.parent(configuration))/\(id)"
        trial = SnapshotTrial(effects: effects, address: configuration.address, directory: directory)
    }

    private static func parent(_ configuration: AgentConfiguration) -> String {
        StateFile.restore.path(in: configuration.dataDirectory)
    }

    /// Removes what the host has prepared, apart from the restore with this ID.
    public static func removeAll(
        except id: String?, configuration: AgentConfiguration, files: any FileStore
    ) async throws {
        let parent = parent(configuration)
        guard try await files.exists(parent) else { return }
        for entry in try await files.list(parent) where entry.name != id {
            try await files.remove("\(parent)/\(entry.name)/prepared")
            try await files.remove("\(parent)/\(entry.name)")
        }
    }

    public func isComplete() async throws -> Bool { try await effects.files.exists(marker) }

    /// Returns the path to which the archive is downloaded, in a directory that exists.
    public func downloadPath() async throws -> String {
        try await effects.files.makeDirectory(directory, mode: 0o700)
        return download
    }

    /// Prepares from an archive. After a crash, it starts again.
    ///
    /// - Parameter host: The name of this host.
    public func prepare(
        from archive: String, with key: AgeKey, removing obsolete: ObsoleteKeys, on host: String
    ) async throws {
        let now = effects.time.now
        try await trial.run(archive, with: key, of: obsolete.cluster) { [snapshot, id] datastore, root in
            let others = FormerKubelets(firstHost: host, id: id, now: now, root: root)
            try await others.exclude(from: datastore)
            if obsolete.restoresVolumes {
                try await others.store(RestoreGate.policy(ofClusterRestore: id), in: datastore)
            }
            try await obsolete.remove(from: datastore, below: root)
            try await datastore.saveSnapshot(to: snapshot)
        }
        try await trial.removeData()
        try await effects.files.writeDurably(marker, Array(CorbelVersion.current.utf8), mode: 0o600)
        try await effects.files.remove(download)
    }

    /// Gives the host the snapshot's data, and returns the steps that install its CAs and start the cluster. The
    /// prepared files stay: a failed bootstrap wipes the host, and is repeated.
    ///
    /// - Throws: ``HostFailure`` (`notFound`) if the preparation is not complete.
    public func install(
        _ distribution: any KubernetesDistribution, _ node: NodeSpecification
    ) async throws -> [HostStep] {
        guard try await isComplete() else {
            throw HostFailure(.notFound, "this host has not prepared the snapshot of the restore \(id)")
        }
        if try await effects.files.read(marker, limit: 1024).isEmpty {
            // The agent that this one has replaced does not know the reserved namespace.
            let obsolete = ObsoleteKeys(namespace: ObjectName.reservedNamespace, cluster: node.clusterName)
            let datastore = effects.datastore(of: distribution, at: trial.address)
            try await trial.removeData()
            try await datastore.serve(snapshot: snapshot, in: trial.scratch) { [snapshot] scratch in
                try await obsolete.remove(from: scratch, below: "/registry/")
                try await scratch.saveSnapshot(to: snapshot + ".new")
            }
            try await effects.files.rename(snapshot + ".new", to: snapshot)
            try await trial.removeData()
        }
        let source = distribution.joinMaterial
        var steps: [HostStep] = []
        for file in source.controlPlaneFiles {
            let saved = "\(trial.credentials)/\(file.path)"
            guard try await effects.files.exists(saved) else { continue }
            let path = "\(source.directory)/\(file.path)"
            let content = try await effects.files.read(saved, limit: 64 << 10)
            steps.append(HostStep("write \(path)", .writeFile(HostFile(path: path, content: content, mode: file.mode))))
        }
        steps += try distribution.restore(node)
        try await effects.datastore(of: distribution, at: trial.address).restore(
            snapshot: snapshot, as: node.nodeName, id: id)
        return steps
    }
}
