import ClusterControllers
import Components
import ContentDistribution
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import ImageFormat
import Logging
import PKI
import ResourceClient
import SiteServices

/// Fetches and imports the images of a host that waits for its turn to join a cluster.
///
/// It takes only images that the site has already, so each still crosses the link once. The task `Bootstrap` does not
/// depend on it: that does whatever is missing, and reports the failures.
struct JoinPreparer: Component {
    private struct Image: Hashable {
        var digest: String
        var kind: ImageHeader.Kind
    }

    let name = "join preparation"
    let deadline = PassDeadline.transfer
    let registration: HostRegistrationRecord
    let executor: ActionExecutor
    let machine: MachineLink
    /// The digests of the images that were prepared, or have failed.
    var attempted: Set<String> = []
    /// No event tells that another host has finished a download.
    var interval: Duration?

    var inputs: [Input] { [executor.site.hub.session.changesAtHub] }

    mutating func reconcile() async throws {
        let images = try await neededImages()
        attempted.formIntersection(images.map(\.digest))
        for image in images where !attempted.contains(image.digest) {
            guard try await executor.images.cache.siteHasImage(ImageDownloader.digest(image.digest)) else { continue }
            attempted.insert(image.digest)
            do {
                try await prepare(image)
            } catch {
                try Task.checkCancellation()
                executor.logger.info("cannot prepare an image before the join", metadata: ["error": "\(error)"])
            }
        }
        interval = attempted.count < images.count ? .seconds(2) : nil
    }

    /// Returns the images that the host lacks for its cluster; none unless it waits to join one.
    private func neededImages() async throws -> [Image] {
        guard executor.site.hub.session.value.hostVersion != nil, try await isWaiting(),
            let report = await machine.report, let target = try await target()
        else { return [] }
        let system = report.slots[report.booted]?.digest == target.osDigest ? nil : target.osDigest
        let digests: [(String?, ImageHeader.Kind)] = [
            (target.kubernetesDigest, .kubernetes), (system, .system), (target.agentDigest, .agent),
        ]
        return digests.map { Image(digest: $0 ?? "", kind: $1) }.filter { !$0.digest.isEmpty }
    }

    /// Whether the host is outside any cluster, and neither a task nor a restore uses its images.
    private func isWaiting() async throws -> Bool {
        guard await machine.machine?.task == nil, await machine.report?.task?.phase.isFinal ?? true,
            executor.site.hub.session.value.instructions?.restore == nil
        else { return false }
        return try await !executor.record.hasSettings()
    }

    /// Returns what the host will most likely join with; `nil` for a free host or a spare.
    private func target() async throws -> HostState? {
        let hub = await executor.site.hub.cachingClient()
        let namespace = registration.namespace
        guard let name = EdgeHost(try await hub.get(registration.key)).consumerCluster,
            let cluster = try await hub.find(EdgeCluster.self, namespace: namespace, name: name),
            let pool = cluster.acceptedPools.first(where: { $0.activeHosts.contains(registration.name) }),
            let revision = cluster.currentRevision ?? cluster.latestRevision
        else { return nil }
        let key = ClusterRevision.key(namespace: namespace, name: revision)
        guard let target = try await hub.find(key).map({ ClusterRevision($0) }) else { return nil }
        // Mounting a Kubernetes image runs its containerd.
        try await executor.site.hub.revisionKey?.check(target, as: key)
        return target.forPool(pool.id).hostState.on(.local)
    }

    private func prepare(_ image: Image) async throws {
        try await executor.images.download(image.digest, digest: image.digest, kind: image.kind) { _ in }
        guard image.kind == .kubernetes else { return }
        executor.preparedImage.change { $0 = (image.digest, executor.effects.time.uptime) }
        try await executor.exclusively {
            // The task may have started during the download.
            guard try await isWaiting() else { return }
            try await executor.kubernetes.add(image.digest, keeping: nil)
            let mounted = try await executor.kubernetes.mount(image.digest)
            try await ImageImport(effects: executor.effects, logger: executor.logger).importFrom(mounted)
            executor.logger.info("imported the images of Kubernetes before the join")
        }
    }
}
