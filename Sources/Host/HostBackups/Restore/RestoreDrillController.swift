import APIMachinery
public import Components
import CorbelAPI
import Effects
import HostStateMachine
public import HostStorage
public import Logging
import PKI
public import ResourceClient

/// Runs the cluster's restore drills while this host has its newest snapshot, and writes the outcome to the site's
/// EdgeCluster. It needs no hub, and no private key: the host keeps the key of that one archive.
public struct RestoreDrillController: Component {
    public let name = "restore drill"
    public let deadline = PassDeadline.longWork
    public let interval: Duration? = .seconds(10)

    let namespace: String
    let configuration: AgentConfiguration
    let effects: HostEffects
    let snapshots: HostSnapshots
    /// Returns the administrator's client; `nil` on a host outside the control plane.
    let site: @Sendable () async throws -> (any ResourceClient)?
    let logger: Logger

    public init(
        namespace: String, configuration: AgentConfiguration, effects: HostEffects, snapshots: HostSnapshots,
        site: @escaping @Sendable () async throws -> (any ResourceClient)?, logger: Logger
    ) {
        self.namespace = namespace
        self.configuration = configuration
        self.effects = effects
        self.snapshots = snapshots
        self.site = site
        self.logger = logger
    }

    private var directory: String { StateFile.drill.path(in: configuration.dataDirectory) }

    public func reconcile() async throws {
        // The plaintext of a drill that a crash has interrupted.
        if try await effects.files.exists(directory) { try await effects.files.remove(directory) }
        if try await !snapshots.list().isEmpty, let client = try await site() { try await pass(at: client) }
    }

    /// Runs the drill that is due, if it is this host's.
    func pass(at site: any ResourceClient) async throws {
        for cluster in try await site.list(EdgeCluster.self, namespace: namespace) {
            guard let interval = cluster.currentBackup.drillInterval,
                cluster.restoreDrill?.isDue(every: interval, now: effects.time.now) ?? true
            else { continue }
            let all = try await site.list(EtcdSnapshot.self, namespace: namespace).newestFirst(of: cluster.name)
            guard let newest = all.first(where: { $0.phase != .pending }),
                let key = try await snapshots.key(of: newest.name)
            else { continue }
            let failure = try await drill(newest, with: key)
            // A snapshot that was deleted meanwhile has not failed.
            if failure != nil, try await snapshots.key(of: newest.name) == nil { continue }
            _ = try await site.patch(
                cluster.key, .merge, patch(newest, failure), subresource: .status,
                WriteOptions(fieldManager: "corbel-agent"))
        }
    }

    /// Returns why the snapshot does not restore; `nil` if it does.
    private func drill(_ snapshot: EtcdSnapshot, with key: AgeKey) async throws -> HostFailure? {
        let trial = SnapshotTrial(effects: effects, address: configuration.address, directory: directory)
        var failure: HostFailure?
        do {
            try await trial.run(snapshots.archivePath(of: snapshot.name), with: key, of: snapshot.clusterName)
        } catch let error as HostFailure {
            failure = error
        }
        try await effects.files.remove(directory)
        try Task.checkCancellation()
        logger.log(
            level: failure == nil ? .info : .warning, "a restore drill has ended",
            metadata: ["snapshot": "\(snapshot.name)", "outcome": "\(failure?.message ?? "passed")"])
        return failure
    }

    private func patch(_ snapshot: EtcdSnapshot, _ failure: HostFailure?) -> JSONValue {
        let now = effects.time.now
        var drill = RestoreDrill {
            $0.snapshotName = snapshot.name
            $0.endedAt = now
            $0.failure = failure.map { "\(configuration.name): \($0.message.prefix(500))" }
        }
        if failure == nil {
            drill.passedAt = now
            drill.json["failure"] = JSONValue.null
        }
        var cluster = EdgeCluster(json: [:])
        cluster.restoreDrill = drill
        return cluster.json
    }
}
