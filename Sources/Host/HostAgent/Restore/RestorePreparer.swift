import APIMachinery
import Components
import CorbelAPI
import Distributions
import Effects
import HostBackups
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import ImageFormat
import Logging
import PKI
import ResourceClient
import SiteServices
import Snapshots

/// Follows the ``RestoreRequest`` that the hub pushes. It runs beside the host's tasks, and needs
/// nothing of the site. The private key is only ever in memory.
struct RestorePreparer: Sendable {
    private static let retryInterval = Duration.seconds(5)
    /// Failures that another attempt is unlikely to overcome.
    private static let permanent: [HostFailure.Kind] = [.invalid, .notFound, .commandFailed]

    let registration: HostRegistrationRecord
    let executor: ActionExecutor
    let hub: HubLink
    let machine: MachineLink
    let logger: Logger

    private var effects: HostEffects { executor.effects }

    /// Runs until it is cancelled. Without a request, it sends nothing to the hub.
    func run() async throws {
        // Before the first session, a request would look withdrawn.
        await hub.session.wait { $0.instructions != nil }
        while true {
            try Task.checkCancellation()
            let request = hub.session.value.instructions?.restore
            try await runTogether([
                { try await follow(request) }, { await hub.session.wait { $0.instructions?.restore != request } },
            ])
        }
    }

    /// Runs until it is cancelled.
    private func follow(_ request: RestoreRequest?) async throws {
        try await removeAll(except: request?.id)
        if let request {
            let failure = try await keepPreparing(request)
            if failure != nil { try await removeAll(except: nil) }
            let message = failure?.message ?? "the snapshot restores into a scratch etcd"
            while await !report(failure == nil ? .prepared : .failed, message, on: request) {
                try await effects.time.sleep(for: Self.retryInterval)
            }
        }
        await Signal().wait()
    }

    private func removeAll(except id: String?) async throws {
        try await PreparedRestore.removeAll(except: id, configuration: executor.configuration, files: effects.files)
    }

    /// Returns the failure that ends the restore; `nil` once it is prepared. A permanent failure has to occur twice: a
    /// power cut may have damaged the download, and a shutdown may have killed a program.
    private func keepPreparing(_ request: RestoreRequest) async throws -> HostFailure? {
        var wasPermanent = false
        while true {
            do {
                try await HostFailure.mapping { try await prepare(request) }
                return nil
            } catch let failure as HostFailure {
                try Task.checkCancellation()
                let isPermanent = Self.permanent.contains(failure.kind)
                if isPermanent, wasPermanent { return failure }
                wasPermanent = isPermanent
                await report(.preparing, "retrying: \(failure.message)", on: request)
            }
            try await effects.time.sleep(for: Self.retryInterval)
        }
    }

    private func prepare(_ request: RestoreRequest) async throws {
        let files = try PreparedRestore(id: request.id, configuration: executor.configuration, effects: effects)
        if try await files.isComplete() { return }
        let key = try await key(in: request.keySecret)
        let archive = try await archive(of: request, downloadingTo: files.downloadPath())
        let routed = try await routedEffects(for: request)
        let restore = try PreparedRestore(id: request.id, configuration: executor.configuration, effects: routed)
        await report(.preparing, "restoring the snapshot into a scratch etcd", on: request)
        var obsolete = ObsoleteKeys(namespace: registration.namespace, cluster: request.clusterName)
        obsolete.restoresVolumes = request.restoresVolumes
        try await restore.prepare(from: archive, with: key, removing: obsolete, on: registration.name)
    }

    private func key(in name: String) async throws -> AgeKey {
        let secret = Secret(try await hub.client().get(Secret.key(namespace: registration.namespace, name: name)))
        guard let bytes = secret.encodedData[SnapshotKeyEntry.identity].flatMap(Base64.decode),
            let identity = AgeIdentity(String(repairing: bytes))
        else {
            throw HostFailure(
                .invalid, "the Secret \(name) has no private key of age in its entry \(SnapshotKeyEntry.identity)")
        }
        return .identity(identity)
    }

    /// Returns the path of the archive, which the host may have taken itself, or downloaded before.
    private func archive(of request: RestoreRequest, downloadingTo path: String) async throws -> String {
        let key = EtcdSnapshot.key(namespace: registration.namespace, name: request.snapshotName)
        let snapshot = EtcdSnapshot(try await hub.client().get(key))
        for known in [path, HostSnapshots(executor.record).archivePath(of: snapshot.name)]
        where try await snapshot.isArchive(at: known, files: effects.files) {
            return known
        }
        await report(.preparing, "downloading the snapshot", on: request)
        let (size, free) = (snapshot.bytes ?? 0, try await executor.record.imageRoom())
        let partial = Int64(try await effects.files.entry(at: path + ".partial")?.size ?? 0)
        guard size - partial <= free else {
            throw HostFailure(.noSpace, "the snapshot has \(size) bytes, but the disk has room for \(free)")
        }
        try await hub.snapshotSource(in: registration.namespace).download(snapshot, to: path, files: effects.files)
        return path
    }

    /// Returns effects that run the datastore's programs from the snapshot's Kubernetes image. A new host has none, and
    /// a newer version could write what the snapshot's own cannot read.
    private func routedEffects(for request: RestoreRequest) async throws -> HostEffects {
        let target = request.target?.on(.local)
        guard let image = target?.kubernetesImage, let digest = target?.kubernetesDigest else { return effects }
        await report(.preparing, "downloading the Kubernetes image", on: request)
        try await executor.images.download(image, digest: digest, kind: .kubernetes) { _ in }
        let kept = await machine.machine?.task?.target?.on(.local).kubernetesDigest
        try await executor.exclusively { try await executor.kubernetes.add(digest, keeping: kept) }
        var routed = effects
        routed.commands = RoutedCommands(
            programs: Set(Distributions.all.flatMap { $0.datastore.programs }),
            runner: try await executor.kubernetes.mount(digest), others: effects.commands)
        return routed
    }

    /// Returns whether the hub has accepted the report.
    @discardableResult
    private func report(_ phase: RestorePreparation.Phase, _ message: String, on request: RestoreRequest) async -> Bool
    {
        logger.info("preparing a restore", metadata: ["phase": "\(phase.rawValue)", "step": "\(message)"])
        var patch = EdgeHost(json: [:])
        patch.restorePreparation = RestorePreparation {
            $0.id = request.id
            $0.phase = phase
            $0.message = String(message.prefix(500))
        }
        do {
            _ = try await hub.client().patch(
                registration.key, .merge, patch.json,
                subresource: .status, WriteOptions(fieldManager: "corbel-agent"))
            return true
        } catch {
            logger.info("cannot report on a restore", metadata: ["error": "\(error)"])
            return false
        }
    }
}
