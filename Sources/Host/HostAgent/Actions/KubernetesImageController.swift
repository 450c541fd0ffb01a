import Components
import CorbelAPI
import Distributions
import Effects
import HostStorage
import ImageFormat
import Logging

/// Downloads the host's Kubernetes image again if kubelet is down because the image is missing or damaged.
///
/// The restart needs no place in the disruption budget: the host is unavailable already.
struct KubernetesImageController: Component {
    let name = "kubernetes image"
    let deadline = PassDeadline.transfer
    let interval: Duration? = .seconds(30)
    let initialDelay = Duration.seconds(30)

    let executor: ActionExecutor
    let running: @Sendable () async -> HostState?
    /// The image that was found intact since kubelet has last run. A check reads all of it.
    var intact: String?

    mutating func reconcile() async throws {
        guard let state = await running(), let digest = state.kubernetesDigest else { return }
        let service = try await executor.effects.files.installedDistribution().nodeService
        guard try await executor.effects.services.state(of: service) != .active else {
            intact = nil
            return
        }
        guard intact != digest else { return }
        if try await !executor.kubernetes.isIntact(digest) {
            executor.logger.warning("fetching a damaged Kubernetes image again", metadata: ["digest": "\(digest)"])
            try await executor.images.download(state.kubernetesImage ?? digest, digest: digest, kind: .kubernetes) {
                _ in
            }
            try await executor.exclusively { [executor] in try await executor.kubernetes.restore(digest) }
        }
        intact = digest
    }
}
