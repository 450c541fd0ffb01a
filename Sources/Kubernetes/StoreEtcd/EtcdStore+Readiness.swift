import CorbelAPI
import Effects
import Logging
import Synchronization

/// The loss of the stream of changes, which no request reveals: reads work without it.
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
        let silence = time.uptime - since
        // In a quiet store, the first change on a new stream is the beacon that tests it after an interval.
        if silence > configuration.probeInterval * 2 {
            throw StatusError(.serviceUnavailable, "watches have received nothing from etcd for \(silence)")
        }
    }

    /// Logs the first of several failures in a row.
    func noteLoss(_ error: StatusError, _ logger: Logger) {
        let isFirst = loss.withLock { loss in
            defer { loss.isLogged = true }
            loss.since = loss.since ?? time.uptime
            return !loss.isLogged
        }
        if isFirst { logger.warning("the stream of changes from etcd was interrupted: \(error.message); retrying") }
    }

    /// Records that changes arrive on the stream. Nothing else shows that the failures are over: a stream may open
    /// repeatedly and then be silent.
    func noteChanges(_ logger: Logger) {
        let isBack = loss.withLock { loss in
            defer { loss = StreamLoss() }
            return loss.isLogged
        }
        if isBack { logger.notice("the stream of changes from etcd has recovered") }
    }
}
