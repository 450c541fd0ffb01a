import APIMachinery
import Components
import ContentStore
import ControllerRuntime
public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// Removes the forecast of a pending update once what it lacked is there, so that ``ForecastService`` makes a new one:
/// images have been pushed, or a site that was unreachable is back and can report its workloads.
public final class OutdatedForecasts: Sendable {
    private static let missingImages: [Finding.Reason?] = [.imageMissing, .kubernetesImageMissing, .agentImageMissing]

    let client: any ResourceClient
    let checker: ContentChecker
    let time: any TimeSource
    let logger: Logger
    /// The pending updates whose forecast lacks something.
    private let incomplete = Mutex<Set<ObjectKey>>([])

    public init(client: any ResourceClient, checker: ContentChecker, time: any TimeSource, logger: Logger) {
        self.client = client
        self.checker = checker
        self.time = time
        self.logger = logger
    }

    /// Records the state of an update. Only those that were passed here are checked.
    public func observe(_ update: ClusterUpdate, isDeleted: Bool) {
        let findings = (update.forecast?.findings ?? []) + (update.forecast?.contentCheck?.findings ?? [])
        let lacksSomething = findings.contains { finding in
            Self.missingImages.contains(finding.reason) || finding.reason == .workloadsUnknown
                || finding.reason == .containerImageMissing && finding.severity == .blocks
        }
        let isIncomplete = !isDeleted && update.awaitsApproval && lacksSomething
        incomplete.withLock { if isIncomplete { $0.insert(update.key) } else { $0.remove(update.key) } }
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        try await runPeriodically(to: "check forecasts", every: .seconds(60), time: time, logger: logger, pass)
    }

    private func pass() async throws {
        let errors = ObjectErrors(of: "corbel-forecast", client: client, time: time, logger: logger)
        for key in incomplete.withLock({ $0 }) {
            guard let update = try await client.find(key).map({ ClusterUpdate($0) }) else {
                incomplete.withLock { _ = $0.remove(key) }
                continue
            }
            try await errors.isolating(update, to: "check whether the forecast is current") {
                guard update.awaitsApproval,
                    let cluster = try await client.find(
                        EdgeCluster.self, namespace: key.namespace, name: update.clusterName),
                    try await isOutdated(update, of: cluster)
                else { return }
                let options = WriteOptions(fieldManager: "corbel-forecast")
                _ = try await client.patch(key, .merge, ["spec": ["forecast": .null]], subresource: nil, options)
            }
        }
    }

    private func isOutdated(_ update: ClusterUpdate, of cluster: EdgeCluster) async throws -> Bool {
        let reasons = (update.forecast?.findings ?? []).map { $0.reason }
        if reasons.contains(where: Self.missingImages.contains), try await hasHostImages(of: update) { return true }
        if reasons.contains(.healthUnknown), reasons.contains(.workloadsUnknown) {
            return !(cluster.health?.findings ?? []).contains { $0.reason == .siteUnreachable }
        }
        let findings = update.forecast?.contentCheck?.findings ?? []
        guard cluster.isAirGapped, findings.contains(where: { $0.reason == .containerImageMissing }),
            let target = try await client.find(
                ClusterRevision.self, namespace: update.namespace, name: update.toRevision)
        else { return false }
        return try await checker.missingImages(of: target, from: checker.running(in: cluster)).isEmpty
    }

    /// Whether the registry has the image files that the forecast has found missing.
    private func hasHostImages(of update: ClusterUpdate) async throws -> Bool {
        let project = update.namespace
        guard let target = try await client.find(ClusterRevision.self, namespace: project, name: update.toRevision)
        else { return false }
        let images: [Finding.Reason?: [String]] = [
            .imageMissing: target.systemImages, .kubernetesImageMissing: target.kubernetesImages,
            .agentImageMissing: [target.agentImage].compactMap(\.self),
        ]
        for finding in update.forecast?.findings ?? [] {
            for image in images[finding.reason] ?? [] {
                guard try await checker.registry.size(ofImage: image, in: project) != nil else { return false }
            }
        }
        return true
    }
}
