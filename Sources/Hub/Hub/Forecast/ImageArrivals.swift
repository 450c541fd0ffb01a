import APIMachinery
import CorbelAPI
import Effects
import Logging
import ResourceClient

/// Removes the forecast of an update that was blocked by missing container images once they have been pushed, so that
/// ``ForecastService`` makes a new one.
struct ImageArrivals: Sendable {
    let client: any ResourceClient
    let checker: ContentChecker
    let time: any TimeSource
    let logger: Logger

    /// Runs until it is cancelled.
    func run() async throws {
        try await runPeriodically(to: "look for pushed images", every: .seconds(60), time: time, logger: logger, pass)
    }

    private func pass() async throws {
        for cluster in try await client.list(EdgeCluster.self) where cluster.isAirGapped {
            let namespace = cluster.namespace
            for update in try await client.find(ClusterUpdate.self, namespace: namespace, names: cluster.openUpdates) {
                let findings = update.forecast?.contentCheck?.findings ?? []
                guard update.awaitsApproval, findings.contains(where: { $0.reason == .containerImageMissing }),
                    let target = try await client.find(
                        ClusterRevision.self, namespace: namespace, name: update.toRevision),
                    try await checker.missingImages(of: target, from: checker.running(in: cluster)).isEmpty
                else { continue }
                let options = WriteOptions(fieldManager: "corbel-forecast")
                _ = try await client.patch(update.key, .merge, ["spec": ["forecast": .null]], subresource: nil, options)
            }
        }
    }
}
