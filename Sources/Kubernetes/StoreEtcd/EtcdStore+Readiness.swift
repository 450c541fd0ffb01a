import APICore
import Effects
import Logging
import Synchronization

/// The loss of etcd's watch stream, which no request reveals: reads work without it.
struct StreamLoss {
    /// The uptime at which the stream was lost; `nil` while changes arrive.
    var since: Duration?
    /// Whether the log reports the loss, but not yet the recovery.
    var isLogged = false
}

extension EtcdStore {
    /// - Throws: `serviceUnavailable`, also if reads work but watches have long been without a stream.
    public func checkReadiness() async throws {
        _ = try await currentRevision()
        guard let since = loss.withLock({ $0.since }) else { return }
        let outage = time.uptime - since
        // In an idle store, the first change on a new stream is the beacon that tests it after an interval.
        if outage > configuration.probeInterval * 2 {
            throw StatusError(.serviceUnavailable, "watches have received nothing from etcd for \(outage.goNotation)")
        }
    }

    /// Logs the first of several failures in a row.
    func recordLoss(_ error: StatusError, _ logger: Logger) {
        let isFirst = loss.withLock { loss in
            defer { loss.isLogged = true }
            loss.since = loss.since ?? time.uptime
            return !loss.isLogged
        }
        if isFirst {
            logger.warning("etcd watch stream interrupted; retrying", metadata: ["error": "\(error.message)"])
        }
    }

    /// Records that changes arrive on the stream. Nothing else shows that the failures are over: a stream may open
    /// repeatedly and then deliver nothing.
    func recordChanges(_ logger: Logger) {
        let isBack = loss.withLock { loss in
            defer { loss = StreamLoss() }
            return loss.isLogged
        }
        if isBack { logger.notice("etcd watch stream recovered") }
    }
}
